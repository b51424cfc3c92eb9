#!/bin/sh
# Runs after the package was installed or upgraded. It starts, stops and restarts nothing:
# an operator upgrades members one at a time, and a new cluster has no config yet.
set -e
# The agent has its own user, so that it cannot change a member's files.
for user in roster roster-agent; do
  getent group "$user" >/dev/null || groupadd --system "$user"
  getent passwd "$user" >/dev/null ||
    useradd --system --gid "$user" --home-dir /var/lib/roster --no-create-home --shell /usr/sbin/nologin "$user"
done
# The config may have passwords, and older releases let all users read it.
config=/etc/roster/agent.yaml
if [ -n "$(find "$config" -maxdepth 0 -type f -perm -o=r 2>/dev/null)" ]; then
  chgrp roster-agent "$config"
  chmod o= "$config"
fi
if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi
