# Postfix: smtp-inbound, submission and smtp-outbound. Its queue is on this host. A second
# instance is another daemon, with its own unit such as postfix@postfix-out.service, or
# with its own MAIL_CONFIG. The queue is counted by ids, in its folders: postqueue misses
# messages that go to another folder while it lists them. They go from deferred to incoming
# to active, and back to deferred, so that one is read first and last. Files without the x
# bit are not whole yet. Some installations have no folder hold.
change_mode: gate
# The agent has the check. A config that LoadConfig returns always has this section.
check: {}
systemd:
  unit: postfix@-.service
  queue: [sh, -c, 'd=$(postconf -xh queue_directory) && cd "$d" && q=$(find maildrop deferred incoming active $(ls -d hold 2>/dev/null) deferred -ignore_readdir_race -type f -perm -100 -printf "%f\n") && printf %s "$q" | awk "!ids[\$0]++ {n++} END {print n+0}"']
process:
  # Debian 12 fills the chroot with this script. Debian 13 has it for internal use only.
  prepare: [[sh, -c, 's=/usr/lib/postfix/configure-instance.sh; test ! -x $s || grep -q "internal script" $s || $s -'], [/usr/sbin/postfix, check]]
  argv: [/usr/lib/postfix/sbin/master, -s]
  queue: [sh, -c, 'd=$(postconf -xh queue_directory) && cd "$d" && q=$(find maildrop deferred incoming active $(ls -d hold 2>/dev/null) deferred -ignore_readdir_race -type f -perm -100 -printf "%f\n") && printf %s "$q" | awk "!ids[\$0]++ {n++} END {print n+0}"']
# The program master has no option for its version, but has the text in it.
version: [grep, -aom1, 'mail_version=[0-9][0-9.]*', '{program}']
