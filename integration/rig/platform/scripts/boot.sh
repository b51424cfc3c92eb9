#!/bin/bash
# The first process of a host. The host has the programs of $ROOT or of this machine, and its own /etc, /var and /run.
set -eu
hostname "$NAME"
mkdir -p "$SHARED/$NAME/log"
cd "$SHARED/$NAME"
if [ -n "$ROOT" ]; then mount --bind -o ro "$ROOT/usr" /usr; fi
for folder in etc var; do
  mkdir "$folder" "$folder.work"
  mount -t overlay -o "lowerdir=$ROOT/$folder,upperdir=$PWD/$folder,workdir=$PWD/$folder.work" overlay "/$folder"
done
for folder in /run /etc/roster /etc/ssl/certs /var/lib/{roster,dovecot,postfix,postgrey} /var/spool/postfix; do
  mkdir -p "$folder"
  mount -t tmpfs -o mode=755,size=64m none "$folder"
done
mkdir -p /run/lock /var/vmail
mount --bind log /var/log
mount --bind ../store /var/vmail

rm -f /etc/hosts /etc/resolv.conf # they may be links
printf '%s\n' "127.0.0.1 localhost" "$ADDRESS $NAME.example.test $NAME" >/etc/hosts
echo "nameserver $BACKEND" >/etc/resolv.conf
sed -i 's/^hosts:.*/hosts: files dns/' /etc/nsswitch.conf
cp ../root.pem /etc/ssl/certs/ca-certificates.crt
install -m 644 ../chain.pem /etc/ssl/mail.pem
install -m 600 ../leaf.key /etc/ssl/mail.key
ip route add default via "$BALANCER"

touch booted
sleep infinity &
wait # also for processes that have lost their parent
