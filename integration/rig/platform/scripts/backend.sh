#!/bin/bash
# Starts the remote servers of the mail hosts: the user database, a resolver, and the MX of far.test.
set -eu
cd /run

start_sql() {
  local versions=(/usr/lib/postgresql/*/bin) data=/var/lib/users
  local bin=${versions[-1]} as_owner=(setpriv --reuid postgres --regid postgres --clear-groups)
  install -d -o postgres "$data" /run/postgresql
  "${as_owner[@]}" "$bin/initdb" --no-sync --no-locale --encoding UTF8 --auth trust "$data"
  echo "host all all samenet trust" >>"$data/pg_hba.conf"
  printf '%s\n' "listen_addresses = '*'" "dynamic_shared_memory_type = mmap" >>"$data/postgresql.conf"
  "${as_owner[@]}" "$bin/pg_ctl" --pgdata "$data" start >/var/log/postgresql.log 2>&1
  "$bin/psql" -q -U postgres -v ON_ERROR_STOP=1 -f "$SHARED/accounts.sql" \
    -c 'CREATE USER mail; GRANT SELECT ON users, aliases TO mail'
}

start_mariadb() {
  local data=/var/lib/users
  install -d -o mysql "$data" /run/mysqld
  printf '%s\n' [mysqld] user=mysql "datadir=$data" pid-file=/run/mysqld/mysqld.pid "bind-address=$ADDRESS" skip-name-resolve \
    innodb-log-file-size=4M innodb-use-native-aio=0 >/etc/mysql/mariadb.conf.d/99-site.cnf
  mariadb-install-db --skip-test-db
  cat >start-mariadb <<'END'
setsid -f mariadbd >>/var/log/mariadb.log 2>&1
timeout 60 sh -c 'until mariadb-admin --silent ping; do sleep 0.1; done'
END
  sh -e start-mariadb
  mariadb -e "CREATE DATABASE mail; CREATE USER mail IDENTIFIED BY 'mail'; GRANT SELECT ON mail.* TO mail"
  sed 's/ text PRIMARY KEY/ varchar(255) PRIMARY KEY/' "$SHARED/accounts.sql" | mariadb mail
  mariadb mail -e "CREATE TABLE domains (name varchar(255) PRIMARY KEY); INSERT INTO domains VALUES ('example.test')"
}

start_ldap() {
  mkdir /var/lib/users
  printf 'include /etc/ldap/schema/%s.schema\n' core cosine inetorgperson misc >slapd.conf
  cat >>slapd.conf <<END
modulepath /usr/lib/ldap
moduleload back_mdb
database mdb
suffix o=mail
directory /var/lib/users
index objectClass,mail,mailLocalAddress eq
END
  slapadd -q -f slapd.conf -l "$SHARED/accounts.ldif"
  slapd -f slapd.conf -h ldap:///
}

"start_$DIRECTORY"

# The resolver asks no other server. Nothing listens at the MX of the dead domains.
cat >unbound.conf <<END
server:
  interface: $ADDRESS
  access-control: 10.0.0.0/8 allow
  username: ""
  chroot: ""
  module-config: iterator
  local-zone: "." static
  local-data: "example.test. MX 10 mail.example.test."
  local-data: "mail.example.test. A $BALANCER"
  local-data: "far.test. MX 10 mx.far.test."
  local-data: "mx.far.test. A $ADDRESS"
  local-data: "dead.test. MX 10 mx.dead.test."
  local-data: "dead2.test. MX 10 mx.dead.test."
  local-data: "dead3.test. MX 10 mx.dead.test."
  local-data: "mx.dead.test. A 10.77.0.99"
END
ip address add 10.77.0.99/24 dev eth0
unbound -c /run/unbound.conf

setsid -f smtp-sink -u nobody -h mx.far.test -D "$SHARED/far/mail" "$ADDRESS:25" 100 >/var/log/receiver.log 2>&1
