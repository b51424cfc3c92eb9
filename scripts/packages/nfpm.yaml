# What is in the .deb and the .rpm. build.sh sets the variables.
name: roster
arch: ${ARCH}
platform: linux
version: ${VERSION}
version_schema: none
description: |
  The control plane of a mail cluster
  Roster decides which node serves IMAP, JMAP, WebDAV and SMTP, and moves the
  services when a node fails. This package has the program for members, agents
  and operators. It starts nothing by itself.
section: mail
priority: optional
license: Apache-2.0
maintainer: Roster maintainers
suggests: [nftables]

contents:
  - {src: "${BUILD}/roster-${ARCH}", expand: true, dst: /usr/bin/roster, file_info: {mode: 0755}}
  - {src: scripts/packages/units/*.service, dst: /usr/lib/systemd/system/, file_info: {mode: 0644}}
  - {src: scripts/packages/units/roster-backup.timer, dst: /usr/lib/systemd/system/roster-backup.timer, file_info: {mode: 0644}}
  - {src: scripts/packages/units/roster-agent.service.d/observe.conf, dst: /usr/lib/systemd/system/roster-agent.service.d/observe.conf, file_info: {mode: 0644}}
  - {src: scripts/packages/modprobe.conf, dst: /usr/lib/modprobe.d/roster.conf, file_info: {mode: 0644}}
  - {dst: /etc/systemd/system/roster-agent.service.d, type: dir, file_info: {mode: 0755}}
  - {expand: true, src: "${BUILD}/man/*.gz", dst: /usr/share/man/man1/, file_info: {mode: 0644}}
  - {expand: true, src: "${BUILD}/completion/bash", dst: /usr/share/bash-completion/completions/roster, file_info: {mode: 0644}}
  - {expand: true, src: "${BUILD}/completion/fish", dst: /usr/share/fish/vendor_completions.d/roster.fish, file_info: {mode: 0644}}
  - {expand: true, src: "${BUILD}/completion/zsh", dst: /usr/share/zsh/vendor-completions/_roster, file_info: {mode: 0644}, packager: deb}
  - {expand: true, src: "${BUILD}/completion/zsh", dst: /usr/share/zsh/site-functions/_roster, file_info: {mode: 0644}, packager: rpm}
  - {src: LICENSE, dst: /usr/share/doc/roster/copyright, file_info: {mode: 0644}}
  - {src: CHANGELOG.md, dst: /usr/share/doc/roster/CHANGELOG.md, file_info: {mode: 0644}}
  - {src: README.md, dst: /usr/share/doc/roster/README.md, file_info: {mode: 0644}}
  # Messages name pages as docs/FOLDER/PAGE.
  - {src: docs, dst: /usr/share/doc/roster/docs, type: tree}
  - {src: agent/examples/agent.yaml, dst: /usr/share/doc/roster/examples/agent.yaml, file_info: {mode: 0644}}
  - {dst: /etc/roster, type: dir, file_info: {mode: 0755}}
  - {dst: /var/lib/roster, type: dir, file_info: {mode: 0755}}

scripts:
  postinstall: scripts/packages/after-install.sh
  preremove: scripts/packages/before-remove.sh
  postremove: scripts/packages/after-remove.sh

rpm:
  summary: The control plane of a mail cluster
  buildhost: localhost
deb:
  compression: xz
