package platform

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
)

func TestANewNginxGivesBothDaemonsEachClientsOwnAddress(t *testing.T) {
	require.Long(t)
	require.Nginx(t)
	if exec.Command("sh", "-c", `dpkg --compare-versions "$(nginx -v 2>&1 | grep -o '[0-9][0-9.]*')" ge 1.31.4`).Run() != nil {
		t.Skip("this nginx cannot send version 2 of the PROXY header")
	}
	t.Parallel() // it waits most of the time
	p := boot(t, platform.Options{Hosts: 1, Header: true, Configure: trustsBalancer})
	if p == nil {
		return
	}
	p.Adopt()
	p.Activate()
	dir := t.TempDir()
	file := filepath.Join(dir, "nginx.conf")
	nginx := fmt.Sprintf("nginx -e %[1]s/log -g 'pid %[1]s/pid;' -c ", dir)
	p.Background("render", "endpoint", "render", "--format", "nginx", "--out", file, "--watch", "--name", "lb", "--bind", netns.Hub,
		"--check", nginx+"{file} -t", "--reload", nginx+file+" -s reload || "+nginx+file)
	cluster.Until(t, platform.Bound, "clients work", p.stranger().Work)
	if got := p.privileges(); len(got) > 0 {
		t.Errorf("a stranger can %v", got)
	}
	p.dovecotBlamesTheStranger()
}
