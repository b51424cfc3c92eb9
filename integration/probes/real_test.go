package probes_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"roster/agent/health/probe"
	"roster/integration/rig/await"
	"roster/integration/rig/loopback"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

// Stalwart never bans loopback addresses, so the test uses another address.
func TestTenMinutesOfProbesAtARealStalwartBanNobody(t *testing.T) {
	require.Soak(t)
	if _, inside := netns.Enter(t); !inside {
		return
	}
	stalwart, err := program.Find(t.TempDir())
	must(t, err)
	if !stalwart.Real() {
		t.Skip("ROSTER_TEST_STALWART names no Stalwart")
	}
	stores, stop, err := program.StartStores(netns.Hub)
	must(t, err)
	t.Cleanup(stop)
	config := filepath.Join(t.TempDir(), "config.json")
	must(t, os.WriteFile(config, []byte(stores.Config()), 0o600))
	must(t, stalwart.Prepare(config, "secret", nil, func(now program.Settings) error {
		var faults []error
		for _, p := range ports {
			_, err := now.Create("x:NetworkListener", program.Object{"name": fmt.Sprint(p.protocol, p.port), "protocol": p.protocol, "useTls": true,
				stalwart.Name("NetworkListener.implicitTls"): p.speaks == v1.Tls_TLS_IMPLICIT, "bind": program.Object{fmt.Sprintf("[::]:%d", p.port): true}})
			faults = append(faults, err)
		}
		return errors.Join(faults...)
	}))
	cmd := exec.Command(stalwart.Path, "--config", config)
	cmd.Env = append(os.Environ(), "STALWART_HOSTNAME=mail-1.example.test")
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })

	var asked []probeCase
	for _, p := range ports {
		asked = append(asked, everyWay(p.service, netns.Hub, p.port, p.speaks)...)
	}
	tenMinutes(t, asked)
}

func TestTenMinutesOfProbesAtDebiansDaemonsBanNobody(t *testing.T) {
	require.Soak(t)
	tenMinutes(t, debiansDaemons(t))
}

func TestProbesOfDebiansDaemonsPassOnlyWithTheRightTLS(t *testing.T) {
	require.Long(t)
	asked, prober := debiansDaemons(t), &probe.Prober{}
	awaitAnswers(t, prober, asked)
	for _, q := range asked {
		if err := prober.Check(t.Context(), q.endpoint); (err == nil) != q.right {
			t.Errorf("%v: %v", q.endpoint, err)
		}
	}
}

// debiansDaemons starts Dovecot, Postfix and Apache, and returns each port with each setting of tls.
func debiansDaemons(t *testing.T) []probeCase {
	t.Helper()
	const starttls, implicit = v1.Tls_TLS_STARTTLS, v1.Tls_TLS_IMPLICIT
	d, web := startDovecot(t), startApache(t)
	var asked []probeCase
	for _, p := range []struct {
		service string
		port    int
		speaks  v1.Tls
	}{
		{"imap", d.ports["IMAP"], starttls},
		{"imap", d.ports["SECURE"], implicit},
		{"pop3", d.ports["POP3"], starttls},
		{"managesieve", d.ports["SIEVE"], starttls},
		{"smtp-inbound", startPostfix(t, "mx", ""), starttls},
		{"submission", startPostfix(t, "submissions", "smtpd_tls_wrappermode = yes"), implicit},
		{"webdav", web.ports["PLAIN"], v1.Tls_TLS_NONE},
		{"webdav", web.ports["SECURE"], implicit},
	} {
		asked = append(asked, everyWay(p.service, loopback.Host, uint32(p.port), p.speaks)...)
	}
	return asked
}

// everyWay returns a port with each setting of tls.
func everyWay(service, host string, port uint32, speaks v1.Tls) (all []probeCase) {
	for _, way := range []v1.Tls{v1.Tls_TLS_NONE, v1.Tls_TLS_STARTTLS, v1.Tls_TLS_IMPLICIT} {
		all = append(all, probeCase{
			&v1.Endpoint{Service: service, Host: host, Port: port, Tls: way},
			way == speaks || way == v1.Tls_TLS_NONE && speaks == v1.Tls_TLS_STARTTLS,
		})
	}
	return all
}

// awaitAnswers waits until each probe with right settings passes.
func awaitAnswers(t *testing.T, prober *probe.Prober, asked []probeCase) {
	t.Helper()
	for _, q := range asked {
		if q.right {
			await.Within(t, time.Minute, time.Second, q.endpoint.GetService()+" answers", func() error { return prober.Check(t.Context(), q.endpoint) })
		}
	}
}

// tenMinutes sends probes as often as an agent does. Right settings must work all the
// time, and wrong ones never.
func tenMinutes(t *testing.T, asked []probeCase) {
	t.Helper()
	prober := &probe.Prober{}
	awaitAnswers(t, prober, asked)
	var all sync.WaitGroup
	var right, wrong atomic.Int64
	end := time.Now().Add(10 * time.Minute)
	for i, q := range asked {
		all.Go(func() {
			time.Sleep(time.Duration(i) * 500 * time.Millisecond)        // the probes do not begin together
			for ; time.Now().Before(end); time.Sleep(10 * time.Second) { // the pace of an agent
				if err := prober.Check(t.Context(), q.endpoint); (err == nil) != q.right {
					t.Errorf("%v: %v", q.endpoint, err)
				}
				if q.right {
					right.Add(1)
				} else {
					wrong.Add(1)
				}
			}
		})
	}
	all.Wait()
	// A new prober does not know what the first one learned.
	for _, q := range asked {
		if q.right {
			if err := new(probe.Prober).Check(t.Context(), q.endpoint); err != nil {
				t.Errorf("after ten minutes: %v: %v", q.endpoint, err)
			}
		}
	}
	t.Logf("%d probes with right settings, %d with wrong ones", right.Load(), wrong.Load())
}
