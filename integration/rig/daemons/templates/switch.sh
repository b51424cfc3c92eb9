#!/bin/sh
# Installs one of two prepared main.cf files, depending on ROSTER_SERVICES, and reloads
# Postfix. Open sessions continue after a reload.
set -eu
state=draining
case " ${ROSTER_SERVICES:-} " in *" smtp-inbound "*) state=serving ;; esac
cp -p "{{.Dir}}/main.cf.$state" "{{.Dir}}/main.cf.next"
mv "{{.Dir}}/main.cf.next" "{{.Dir}}/main.cf"
exec postfix -c "{{.Dir}}" reload
