- name: postfix
  driver: exec
  change_mode: gate
  keep_running: true
  exec:
    start: [docker, start, CONTAINER]
    stop: [docker, stop, CONTAINER]
    status: [sh, -c, 'runs=$(docker inspect -f "{{.State.Running}}" CONTAINER) || exit 1; test "$runs" = true || exit 3']
    queue: [sh, -c, 'files=$(docker exec -w /var/spool/postfix CONTAINER find maildrop deferred incoming active hold deferred -type f -perm -100) && printf %s "$files" | awk -F/ "!seen[\$NF]++ {n++} END {print n+0}"']
  list_queue: [docker, exec, CONTAINER, postqueue, -j]
  flush_queue: [docker, exec, CONTAINER, sh, -c, 'kept=$(postconf -xh defer_transports) && { test -n "$kept" || postqueue -f; }']
  check: {recipient: USER@DOMAIN}
  services:
    - {name: smtp-inbound, endpoints: [{host: ADDRESS, port: 25, tls: starttls}]}
    - {name: submission, endpoints: [{host: ADDRESS, port: 587, tls: starttls}]}
    - {name: smtp-outbound}
