package systemd

// Sandbox has settings for the section Service, of each kind with which makers confine a mail server.
// The unit must add its user, and the folders that it may change.
const Sandbox = `ProtectSystem=strict
ProtectHome=yes
PrivateTmp=yes
PrivateDevices=yes
ProtectProc=invisible
ProcSubset=pid
ProtectHostname=yes
ProtectKernelTunables=yes
NoNewPrivileges=yes
CapabilityBoundingSet=CAP_NET_BIND_SERVICE
AmbientCapabilities=CAP_NET_BIND_SERVICE
RestrictAddressFamilies=AF_INET AF_INET6 AF_NETLINK AF_UNIX
RestrictNamespaces=yes
SystemCallFilter=@system-service
SystemCallErrorNumber=EPERM
LimitNOFILE=4000
UMask=0077
`

// LimitsOf is a script that prints how the kernel confines the process $1. Two processes with the same
// limits give the same text.
const LimitsOf = `cd /proc/$1
grep -E '^(Umask|Uid|Gid|Groups|Cap...|NoNewPrivs|Seccomp.*):' status
cat limits oom_score_adj
awk '$5 !~ /^.run.(systemd|credentials)/ {print $5, substr($6, 1, 2)}' mountinfo | sort -u`
