#!/bin/sh
# Runs before the package is removed or upgraded. An upgrade changes nothing that runs.
# A removal ends Roster's units and gives the mail daemons back to the host. Those that run
# continue: the agent's unit has KillMode=process.
set -e
case "$1" in
  remove | 0) ;; # dpkg and rpm
  *) exit 0 ;;
esac
# Without the agent, such a Dovecot would refuse all users after a boot, and its peer ports would be open.
including=$(grep -ERls --include='*.conf' --include='*.ext' '^[^#]*include.*/dovecot-(users|quota).conf' /etc/dovecot | paste -sd ' ')
if [ -n "$including" ]; then
  echo "roster: not removed, because Dovecot needs the agent; fix: once no other host opens its mailboxes," \
    "remove the lines with dovecot-users.conf and dovecot-quota.conf from $including, and reload Dovecot" >&2
  exit 1
fi
[ -d /run/systemd/system ] || exit 0
systemctl disable --now roster-server.service roster-agent.service roster-render.service roster-verify.service roster-gate.service
set +e # nothing below may prevent the removal
systemctl stop 'roster-renew@*.service'
systemctl disable roster-renew@.service
systemctl disable --now roster-backup.timer
systemctl stop roster-backup.service

# No agent will restart a daemon, so its unit must, also if `roster agent give-back` fails below.
rm -f /etc/systemd/system/*.service.d/zz-roster-taken-over.conf
systemctl daemon-reload

gate=
for table in $(nft list tables inet 2>/dev/null | awk '$3 ~ /^roster_gate/ {print $3}'); do
  gate=$gate$(nft list table inet "$table")
  if nft delete table inet "$table"; then
    echo "roster: removed the nftables table $table; the ports that it closed are open"
  else
    echo "roster: mail ports may still be closed; fix: nft delete table inet $table"
  fi
done
rm -f /var/lib/roster/agent/gate.nft /var/lib/roster/agent/peers.nft
for file in /etc/nftables.conf /etc/sysconfig/nftables.conf; do
  if grep -qs roster_gate "$file"; then
    echo "roster: $file closes mail ports at each boot; fix: delete the table roster_gate from it"
  fi
done

# daemons prints the name, driver, unit, software and state of each daemon of the agent.
daemons() {
  timeout 60 roster agent check -o json 2>/dev/null | awk -F '"' '
    /^      "name":/ {name = $4; unit = "-"; software = "-"}
    /^        "driver":/ {driver = $4}
    /^          "unit": "[^"]/ {unit = $4}
    /^        "stalwart": [{]/ {software = $2}
    /^      "running":/ {print name, driver, unit, software, ($3 ~ /true/ ? "runs" : "stopped")}'
}

grep -qs '^daemons:' /etc/roster/agent.yaml || exit 0
if daemons | grep -qE '^[^ ]+ stalwart [^-]'; then # it was taken over from a unit
  echo "roster: giving Stalwart back to its unit"
  roster agent give-back --yes >/dev/null
fi
all=$(daemons)
[ -n "$all" ] || echo "roster: the state of the mail daemons is unknown; fix: start and enable those in /etc/roster/agent.yaml"
echo "$all" | while read -r name driver unit software state; do
  case $driver in
    systemd)
      if ! systemctl --quiet is-enabled "$unit"; then
        echo "roster: $unit is not enabled; to use it after a boot: systemctl enable --now $unit"
      elif [ "$state" = runs ] || { [ "$software" = stalwart ] && systemctl --quiet is-active "$unit"; }; then
        continue
      # The gate names the daemons that Roster keeps stopped. The next boot would start them too.
      # A Stalwart of another version could damage a shared store, so the operator decides.
      elif [ "$software" != stalwart ] && echo "$gate" | grep -qF "comment \"$name\"" && systemctl start "$unit"; then
        echo "roster: started $unit, which Roster had stopped"
      else
        echo "roster: $unit is stopped; to use it: systemctl start $unit"
      fi
      ;;
    process | stalwart | exec)
      echo "roster: nothing starts $name any more, not even at boot (now: $state);" \
        "fix: end its processes, remove any Restart=no from its unit, then enable and start that unit"
      ;;
  esac
done
exit 0
