# Looks up a user that does not exist, which fails if the user database is away. Then looks
# at the folder with the mail of all users. Dovecot creates a missing one, so that folder
# is lost only if fstab or an earlier check says that it must be there.
# An argument names the config file of a Dovecot that does not use the default one.
config=$1 d=
fail() { echo "$*"; exit 1; }
pass() {
  echo "roster-watch $(doveconf ${config:+-c "$config"} -h base_dir 2>/dev/null)/auth-userdb"
  test -z "$d" || echo "roster-watch $d"
  exit 0
}
# A static userdb may know every name. With `users`, only the owner of its group accepts it.
elsewhere() { doveadm ${config:+-c "$config"} user -u roster-check 2>&1 | grep -q roster-user-is-on-another-node; }
doveadm ${config:+-c "$config"} user roster-check >/dev/null 2>&1
case $? in 0|67) ;; *) elsewhere || fail "it cannot look up users; if logins work, write another check";; esac
test "$(id -u)" = 0 || pass
find_path() { doveconf ${config:+-c "$config"} -n 2>/dev/null | sed -nE "s#$1(/[^%: ]*).*#\2#p" | head -n 1; }
d=$(find_path '^(mail_location = [a-z]+:|mail_path = )')
test -n "$d" || d=$(find_path '^(mail_home = |.*[ =]home ?= ?)')
test -n "$d" || d=$(find_path '^(mail_location = .*INBOX=)')
d=${d%/*}
test -n "$d" || pass
for m in $(test ! -e /etc/fstab || findmnt --fstab -rno TARGET -O nonoauto); do
  case $d/ in "$m"/*) mountpoint -q "$m" || fail "its mail store $m is not mounted";; esac
done
seen=/run/roster-mail-store$(printf %s "$d" | tr / -)
if ! LC_ALL=C stat -f "$d/." >/dev/null 2>&1; then
  test ! -e "$seen" || fail "its mail store $d is gone; if that is intended, remove $seen"
  pass
fi
test "$(stat -c %a "$d/.")" != 0 || fail "no user may open its mail store $d"
case $(findmnt -no FS-OPTIONS -T "$d/." | tail -n 1) in ro|ro,*) fail "its mail store $d is read-only";; esac
now=$(stat -c %m "$d/.") was=$(cat "$seen" 2>/dev/null)
test "${#now}" -ge "${#was}" || fail "its mail store $was is not mounted; if that is intended, remove $seen"
test "$now" = "$was" || test -n "$ROSTER_READ_ONLY" || echo "$now" >"$seen"
pass
