#!/bin/sh
# Runs before the package is removed or upgraded. An upgrade changes nothing that runs.
# After a removal nothing could start the services again, so they end now. The mail
# daemons of the agent continue to run: its unit has KillMode=process.
set -e
case "$1" in
  remove | 0) ;; # dpkg and rpm
  *) exit 0 ;;
esac
if [ -d /run/systemd/system ]; then
  systemctl disable --now roster-server.service roster-agent.service roster-render.service
  # Without --now: stopping this unit would not remove its rules, but a restart of
  # nftables.service would.
  systemctl disable roster-gate.service
fi
