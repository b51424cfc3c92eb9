package users

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"roster/integration/rig/netns"
	"roster/integration/rig/site"
)

const (
	guestPackages = "user-mode-linux,nfs-kernel-server,e2fsprogs,kmod,iproute2,dovecot-imapd,dovecot-pop3d,dovecot-lmtpd,dovecot-sqlite"
	// lease is how long the NFS server keeps the locks of a silent client.
	lease = 15 * time.Second
)

// guestInit is the first process of a guest. Its variables come from the kernel's command line.
const guestInit = `#!/bin/bash
export PATH=/usr/sbin:/usr/bin
mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t tmpfs -o mode=755 none /run; mount -t tmpfs none /tmp
ln -sfn uml/modules /usr/lib/modules; ln -sf /shared/bin/roster /usr/bin/roster
hostname $NAME; echo 127.0.0.1 localhost $NAME >/etc/hosts; : >/etc/resolv.conf
ip link set lo up; ip address add $ADDRESS/24 dev vec0; ip link set vec0 up
[ ! -e /etc/rc.local ] || bash /etc/rc.local
/shared/bin/console
`

// guest is a host with its own kernel, and so with its own cache of NFS.
type guest struct {
	*host
	mu     sync.Mutex
	kernel *exec.Cmd // nil while it is off
}

// bootGuest boots user-mode Linux with the files below root. Its changes to them outlast a power cut.
func (s *fixture) bootGuest(root, name string, number int, options ...string) *guest {
	s.t.Helper()
	dir := filepath.Join(s.Dir, name)
	site.Exec(s.t, "sh", "-ec", `mkdir "$0"; mount -t tmpfs none "$0"; cd "$0"; mkdir -p upper/shared work root
		mount -t overlay overlay -o "lowerdir=$1,upperdir=upper,workdir=work" root; mount --bind "$2" root/shared
		ip tuntap add "$3" mode tap; ip link set "$3" master hub up`, dir, root, s.shared, name)
	s.t.Cleanup(func() { site.Exec(s.t, "umount", "--lazy", dir) })
	must(s.t, os.WriteFile(dir+"/root/init", []byte(guestInit), 0o755))
	log, err := os.Create(filepath.Join(s.shared, "log", name+".kernel"))
	must(s.t, err)
	s.t.Cleanup(func() { _ = log.Close() })

	g := &guest{host: &host{t: s.t, name: name, address: fmt.Sprintf("10.77.0.%d", number)}}
	options = append(options, "mem=512M", "rootfstype=hostfs", "rootflags="+dir+"/root", "rw", "init=/init", "quiet",
		"con=null", "con0=null,fd:1", "uml_dir="+dir, "NAME="+name, "ADDRESS="+g.address,
		fmt.Sprintf("vec0:transport=tap,ifname=%s,mac=02:00:00:00:00:%d", name, number))
	g.powerOff = g.kill
	g.reboot = func() {
		g.kill()
		kernel := exec.Command("taskset", append([]string{"-c", s.processor(number), root + "/usr/bin/linux.uml"}, options...)...)
		kernel.Env = []string{"TMPDIR=" + dir} // for its memory
		kernel.Stdout, kernel.Stderr, kernel.SysProcAttr = log, log, &syscall.SysProcAttr{Setsid: true}
		must(s.t, kernel.Start())
		// A starved guest fails its probes. Its session shares the processors with others; see sched(7).
		_ = os.WriteFile(fmt.Sprintf("/proc/%d/autogroup", kernel.Process.Pid), []byte("-5"), 0)
		g.mu.Lock()
		g.kernel = kernel
		g.mu.Unlock()
		g.until("true")
	}
	s.t.Cleanup(g.kill)
	g.reboot()
	return g
}

// processor chooses one for a guest. Each of its system calls is a switch between two processes, which is
// slow across processors.
func (s *fixture) processor(number int) string {
	var allowed unix.CPUSet
	must(s.t, unix.SchedGetaffinity(0, &allowed))
	var all []string
	for i := 0; len(all) < allowed.Count(); i++ {
		if allowed.IsSet(i) {
			all = append(all, fmt.Sprint(i))
		}
	}
	return all[number%len(all)]
}

func (g *guest) kill() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.kernel != nil {
		_ = syscall.Kill(-g.kernel.Process.Pid, syscall.SIGKILL)
		_ = g.kernel.Wait()
		g.kernel = nil
	}
}

// signal freezes or wakes the guest's kernel. Its processes need the kernel for every system call.
func (g *guest) signal(signal syscall.Signal) {
	g.mu.Lock()
	defer g.mu.Unlock()
	must(g.t, g.kernel.Process.Signal(signal))
}

// atBoot runs commands now and at each boot.
func (g *guest) atBoot(script string) {
	g.t.Helper()
	g.addTo("/etc/rc.local", script)
	g.sh(script)
}

// guestConfig has no rules, since the guests' kernel lacks the family inet of nftables. With `user_proxy`,
// a test may leave `users` out.
const guestConfig = `node: NAME
dir: /var/lib/roster/agent
balancer: {listen: ":7410", allow: [` + netns.Hub + `]}
fence: [/usr/local/bin/fence, "{node}"]
protect_peer_ports: false
daemons:
  - preset: dovecot
    storage: nfs-1
    user_proxy: true
    change_mode: restart
    services:
      - {name: imap, endpoints: [{host: ADDRESS, port: 143}]}
      - {name: pop3, endpoints: [{host: ADDRESS, port: 110}]}
      - {name: lmtp, endpoints: [{host: ADDRESS, port: 24}]}
`

// addGuests boots an NFS server with ext4, and three nodes with active agents that mount it.
func (s *fixture) addGuests(root, format string) (guests []*guest, power *powerSwitch) {
	s.t.Helper()
	disk := filepath.Join(s.Dir, "disk")
	site.Exec(s.t, "truncate", "--size=1G", disk)
	server := s.bootGuest(root, "nfs", 20, "ubdb="+disk)
	server.sh(fmt.Sprintf(`mkfs.ext4 -q /dev/ubdb; mount -o nobarrier /dev/ubdb /srv; chmod 777 /srv
		modprobe nfsd; mount -t nfsd nfsd /proc/fs/nfsd
		mount -t tmpfs none /var/lib/nfs; mkdir /var/lib/nfs/v4recovery; touch /var/lib/nfs/{etab,rmtab}
		exportfs -i -o rw,sync,fsid=0,no_root_squash,no_subtree_check 10.77.0.0/24:/srv
		rpc.mountd -N 3; rpc.nfsd -N 3 -G 10 -L %.0f 8`, lease.Seconds()))
	packaged, err := os.ReadFile("../../scripts/packages/modprobe.conf")
	must(s.t, err)
	for i := range 3 {
		g := s.bootGuest(root, s.nextName(), 11+i)
		g.write("/usr/lib/modprobe.d/roster.conf", string(packaged))
		g.atBoot("modprobe nfsv4; mount -t nfs4 -o vers=4.1 " + server.address + ":/ " + mailRoot)
		g.sh("grep -qx 992 /proc/sys/sunrpc/max_resvport")
		s.configure(g.host, format)
		s.watch(g.host, time.Second)
		guests = append(guests, g)
	}
	power = s.powerSwitch("/usr/local/bin/fence")
	for _, g := range guests {
		g.write("/etc/roster/agent.yaml", strings.NewReplacer("NAME", g.name, "ADDRESS", g.address).Replace(guestConfig))
		g.sh("roster agent join " + s.Token("agent"))
		g.atBoot("setsid -f roster agent --config /etc/roster/agent.yaml >>/shared/log/" + g.name + ".agent 2>&1")
	}
	s.await("all nodes have registered", func(st status) bool { return len(st.groups) == len(guests) })
	return guests, power
}
