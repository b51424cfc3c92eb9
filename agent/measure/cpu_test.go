package measure

import (
	"bufio"
	"math"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"testing/fstest"

	"roster/agent/daemon"
	v1 "roster/proto/roster/v1"
)

func TestTheLowestQuotaOfAllEnclosingGroupsCounts(t *testing.T) {
	t.Parallel()
	root := fstest.MapFS{}
	for path, text := range map[string]string{
		"free/cpu.max": "max 100000", "slice/cpu.max": "150000 100000", "slice/low/cpu.max": "25000 50000", "slice/high/cpu.max": "400000 100000",
		"cpu,cpuacct/cpu.cfs_quota_us": "-1", "cpu,cpuacct/cpu.cfs_period_us": "100000",
		"cpu,cpuacct/old/cpu.cfs_quota_us": "20000", "cpu,cpuacct/old/cpu.cfs_period_us": "100000",
	} {
		root["sys/fs/cgroup/"+path] = &fstest.MapFile{Data: []byte(text + "\n")}
	}
	for groups, want := range map[string]float64{
		"": math.Inf(1), "0::/free": math.Inf(1), "0::/../../../../outside": math.Inf(1),
		"0::/slice/low": 0.5, "0::/slice/high": 1.5, "3:cpuset:/\n2:cpu,cpuacct:/old\n0::/old": 0.2,
	} {
		root["proc/7/cgroup"] = &fstest.MapFile{Data: []byte(groups + "\n")}
		if got := quota(root, 7); got != want {
			t.Errorf("%q: %v, want %v", groups, got, want)
		}
	}
}

func TestTheListenerIsMeasuredInPlaceOfAContainersLauncher(t *testing.T) {
	docker := filepath.Join(t.TempDir(), "docker")
	if err := exec.Command("cp", "/bin/sh", docker).Run(); err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	endpoint := &v1.Endpoint{Host: "127.0.0.1", Port: uint32(listener.Addr().(*net.TCPAddr).Port)}
	for _, script := range []string{`exec $0 -c 'echo; read x'`, `$0 -c 'echo; read x'; true`} {
		unit := exec.Command("sh", "-c", script, docker)
		in, _ := unit.StdinPipe()
		out, _ := unit.StdoutPipe()
		if err := unit.Start(); err != nil {
			t.Fatal(err)
		}
		_, _ = bufio.NewReader(out).ReadByte()
		seen := CPU{Unit: true, Spec: daemon.Spec{Services: []*v1.ServiceClaim{{Name: "imap", Endpoints: []*v1.Endpoint{endpoint}}}}}
		if seen.Share(unit.Process.Pid); seen.process.PID != os.Getpid() {
			t.Errorf("%s: process %d is measured", script, seen.process.PID)
		}
		hidden := CPU{Unit: true}
		hidden.Share(unit.Process.Pid)
		if share, known := hidden.Share(unit.Process.Pid); known {
			t.Errorf("%s: without a listener, the share is %v", script, share)
		}
		_, _ = in.Close(), unit.Wait()
	}
}
