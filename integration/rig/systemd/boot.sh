# Boots another system with the files below a root folder, which do not change.
# Arguments: folder, network namespace, name, units, root folder, shared folder or "".
set -eu
dir=$1 network=$2 name=$3 units=$4 root=$5 shared=$6
mkdir -p "$dir/memory" /run/systemd/nspawn
mount -t tmpfs none /run/systemd/nspawn
mount -t tmpfs none "$dir/memory"
cd "$dir/memory"
mkdir upper work root
[ ! -d "$dir/files" ] || cp -a "$dir/files/." upper/
mount -t overlay overlay -o "lowerdir=$root,upperdir=$PWD/upper,workdir=$PWD/work" root
# This machine may have a policy against starting daemons. The new system must not.
rm -f root/usr/sbin/policy-rc.d
echo "$name" >root/etc/hostname
# Regular jobs of this machine, such as those of apt, have no use there and take minutes.
ln -s /dev/null root/etc/systemd/system/timers.target
# Nor has the index of manual pages, which each installed package would update.
rm -f root/var/lib/man-db/auto-update
od -An -N16 -tx1 /dev/urandom | tr -d ' \n' >root/etc/machine-id
cat >root/etc/systemd/system/test.target <<END
[Unit]
Requires=basic.target
After=basic.target
Wants=$units
END
# systemd uses the control group in which it is started, so it gets a new one.
for group in /sys/fs/cgroup/systemd /sys/fs/cgroup/unified /sys/fs/cgroup; do
  [ ! -e "$group/cgroup.procs" ] || { mkdir "$group/$name" && echo 0 >"$group/$name/cgroup.procs"; }
done
while
  # After a boot, no firewall rules exist.
  nsenter --net="$network" nft flush ruleset
  code=0
  systemd-nspawn --quiet --directory=root --machine="$name" --boot --network-namespace-path="$network" --capability=CAP_NET_ADMIN --register=no --keep-unit --console=pipe \
    ${shared:+"--bind=$shared:/shared"} systemd.unit=test.target </dev/null || code=$?
  [ $code = 133 ] # 133: the system wants to reboot
do :; done
exit $code
