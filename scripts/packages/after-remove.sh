#!/bin/sh
# Runs after the package was removed. Config, certificates and data stay, also with
# `apt purge`: mail daemons that still run may use files in /var/lib/roster/agent.
set -e
case "$1" in
  purge | 0) # dpkg and rpm
    # `roster agent enable --act` wrote these. An operator's own drop-ins stay.
    cd /etc/systemd/system 2>/dev/null || exit 0
    [ ! -L roster-agent.service.d/observe.conf ] || rm roster-agent.service.d/observe.conf
    rm -f roster-gate.service.d/roster-daemons.conf
    rmdir roster-agent.service.d roster-gate.service.d 2>/dev/null || true
    ;;
esac
if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi
