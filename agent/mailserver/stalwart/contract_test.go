package stalwart_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"roster/agent/host/procfs"
	"roster/agent/mailserver/stalwart"
	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/integration/rig/testcert"
	"roster/proto/hostport"
	"slices"
	"syscall"
	"testing"
)

// The tests whose names begin with TestContract have the facts about Stalwart that Roster relies on. They run
// against the fake as each series, or against the real program; see `make contract`. This file has the facts
// that need no driver.

// contractHost is one process with the usual ports, in its own network.
type contractHost struct {
	*node
	program.Settings
	dial    program.Dial
	process procfs.ID
}

// withProcess runs a test with a process of each series, which has the role "node" with all tasks.
func withProcess(t *testing.T, test func(*contractHost)) {
	t.Parallel()
	inEachSeries(t, func(t *testing.T) {
		server.As(t, versionOf(t)) // it skips before the network is made
		if _, inside := netns.Enter(t); !inside {
			return
		}
		h := &contractHost{Settings: program.Settings{Base: "http://127.0.0.1:8080", Password: password}}
		h.dial = func(port int) (net.Conn, error) { return net.Dial("tcp", hostport.Join(netns.Hub, uint32(port))) }
		h.node = newNode(t, specOf(t), func(s settings) {
			all := program.Object{"@type": "EnableAll"}
			s.create("x:ClusterRole", program.Object{"name": "node", "tasks": all, "listeners": all})
			s.create("x:MtaInboundThrottle", program.Object{"description": "none", "enable": false, "key": program.Object{"rcpt": true},
				"rate": program.Object{"count": 1, "period": 1000}})
			s.update("x:SpamSettings", program.Object{"enable": false})
			s.update("x:InMemoryStore", program.Object{"@type": "Redis", "url": s.redis})
			s.update("x:Coordinator", program.Object{"@type": "Redis", "url": s.redis})
			if err := errors.Join(s.server.AddListeners(s.Settings, "::"), s.AddUsers("ann")); err != nil {
				t.Fatal(err)
			}
		})
		delete(h.config.Env, "FAKE_ADDRESS")
		h.start("node")
		test(h)
	})
}

// start starts a process with a role, and waits until it serves.
func (h *contractHost) start(role string) {
	// The test may have been started with SIGHUP ignored, as by nohup.
	cmd := exec.Command("env", "--default-signal=HUP", h.server.Path, "--config", h.config.Config)
	h.process, _ = procfs.Find(h.runByHand(cmd, "STALWART_HOSTNAME="+h.config.Hostname, "STALWART_ROLE="+role, "STALWART_RECOVERY_ADMIN=admin:"+password))
	h.eventually("it serves", func() error {
		_, err := h.List("x:Domain")
		if !h.process.Catches(syscall.SIGTERM) {
			return errors.Join(err, errors.New("it does not catch SIGTERM yet"))
		}
		return err
	})
}

func (h *contractHost) client() registry.Client {
	return registry.Client{Client: admin.WithSecret(h.Base, "admin", password)}
}

func (h *contractHost) setTasks(tasks program.Object) {
	id, err := h.Find("x:ClusterRole", "node")
	h.must(errors.Join(err, h.Update("x:ClusterRole", id, program.Object{"tasks": tasks})))
}

// send delivers a message to ann.
func (h *contractHost) send() {
	h.dial.Talk(h.T, 25, "< 220 …\n> HELO x.y\n< 250 …\n> MAIL FROM:<>\n< 250 …\n> RCPT TO:<ann@example.test>\n< 250 …\n"+
		"> DATA\n< 354 …\n> From: zoe@example.net\n> Subject: "+rand.Text()+"\n>\n> .\n< 250 …\n> QUIT\n< 221 …")
}

func (h *contractHost) awaitCount(kind registry.Kind, filter registry.Object, want uint32) {
	h.Helper()
	h.eventually(fmt.Sprintf("%s has %d", kind, want), func() error {
		if n, err := h.client().Count(h.Context(), kind, filter); err != nil || n != want {
			return errors.Join(err, fmt.Errorf("it has %d", n))
		}
		return nil
	})
}

func TestContractClientsGetTheKnownAnswers(t *testing.T) {
	require.Real(t)
	withProcess(t, func(h *contractHost) { checkAnswers(h.T, h.dial, "ann@example.test", password) })
}

func TestContractEachPropertyThatRosterReadsExists(t *testing.T) {
	require.Real(t)
	withProcess(t, func(h *contractHost) {
		type object = program.Object
		name, s := h.server.Name, settings{h.Settings, h.server, h.T, ""}
		certificate, key := testcert.New(testcert.Month, "mail.example.test").Write(h.TempDir())
		for kind, samples := range map[registry.Kind][]object{
			registry.AllowedIP:   {{"address": "192.0.2.1"}},
			registry.BlockedIP:   {{"address": "192.0.2.2"}},
			registry.Certificate: {{"certificate": object{"@type": "File", "filePath": certificate}, "privateKey": object{"@type": "File", "filePath": key}}},
			registry.ClusterRole: {
				{"name": "some", "tasks": object{"@type": "EnableSome", "taskTypes": object{"pushNotifications": true}}},
				{"name": "most", "tasks": object{"@type": "DisableSome", "taskTypes": object{"outboundMta": true}}},
			},
			registry.ConnectionStrategy: {{"name": "out", name("MtaConnectionStrategy.localIps"): object{"0": object{name("MtaConnectionStrategy.localIp"): "192.0.2.7"}}}},
			registry.LookupEntry:        {{"namespace": "list", "key": "a", "value": "b"}},
			registry.LookupKey:          {{"namespace": "keys", "key": "a"}},
			registry.Milter:             {{name("MtaMilter.host"): "127.0.0.1", "port": 11332, "stages": object{"data": true}}},
			registry.Route:              {{"@type": "Relay", "name": "relay", name("MtaRoute.host"): "relay.example.test", "port": 25}, {"@type": "Mx", "name": "direct"}},
		} {
			for _, sample := range samples {
				s.create(string(kind), sample)
			}
		}
		var lacking []registry.Kind
		if h.server.Is016() {
			lacking = append(lacking, registry.IndexQueue)
		}
		h.must(h.client().Verify(h.Context(), lacking...))

		listeners, err := h.client().List(h.Context(), registry.Listener)
		h.must(err)
		for _, l := range listeners {
			if l.Has("implicitTls") != (l.Text("name") == "imaps") {
				h.Errorf("the listener is %v", l)
			}
		}
		_, err = h.client().Create(h.Context(), registry.Listener, registry.Object{"name": "other", "noSuchProperty": true})
		if !errors.Is(err, registry.ErrUnknown) {
			h.Errorf("a property that does not exist gives %v", err)
		}
		if _, err = h.client().Create(h.Context(), registry.ClusterRole, registry.Object{"name": "node"}); !errors.Is(err, registry.ErrTaken) {
			h.Errorf("a name that exists gives %v", err)
		}
	})
}

func TestContractTheMetricsCountSessionsAndDeliveries(t *testing.T) {
	require.Real(t)
	withProcess(t, func(h *contractHost) {
		h.must(h.Update("x:Metrics", "singleton", program.Object{"prometheus": program.Object{"@type": "Enabled"}}))
		h.must(h.client().Reload(h.Context()))
		h.dial.Talk(h.T, 143, "< * OK …")
		h.eventually("the gauges are complete", func() error {
			gauges := h.client().Gauges(h.Context())
			for name, want := range map[string]float64{"imap": 1, "pop3": 0, "sieve": 0, "delivery": 0} {
				if got, has := gauges[name+"_active_connections"]; !has || got != want {
					return fmt.Errorf("they are %v", gauges)
				}
			}
			return nil
		})
	})
}

// Members test ports in this way.
func TestContractEmptyConnectionsBanNobody(t *testing.T) {
	require.Real(t)
	withProcess(t, func(h *contractHost) {
		for _, port := range slices.Repeat([]int{25, 143, 587, 993, 8080}, 60) {
			conn, err := h.dial(port)
			h.must(err)
			h.must(conn.Close())
		}
		h.dial.Talk(h.T, 143, "< * OK …")
		h.awaitCount(registry.BlockedIP, nil, 0)
	})
}

func TestContractAProcessWithoutItsRoleOpensAllPortsAndRefusesReloads(t *testing.T) {
	require.Real(t)
	withProcess(t, func(h *contractHost) {
		h.must(errors.Join(h.process.Signal(syscall.SIGKILL), h.process.Wait(h.Context())))
		h.start("missing")
		h.send()
		h.awaitCount(registry.QueuedMessage, nil, 0)
		if err := h.client().Reload(h.Context()); !errors.Is(err, registry.ErrDeclined) {
			h.Errorf("the reload gives %v", err)
		}
	})
}

func TestContractOnlyIn016DoesIndexingFollowAReload(t *testing.T) {
	require.Real(t)
	withProcess(t, func(h *contractHost) {
		awaitWaiting := func(n uint32) {
			h.Helper()
			h.awaitCount(registry.QueuedMessage, nil, 0)
			if h.server.Is016() {
				h.awaitCount(registry.Task, registry.Object{"@type": "IndexDocument"}, n)
			} else {
				h.awaitCount(registry.IndexQueue, nil, n)
			}
		}
		h.setTasks(program.Object{"@type": "DisableSome", "taskTypes": program.Object{"searchIndexing": true}})
		h.must(h.client().Reload(h.Context()))
		if !h.server.Is016() {
			h.send()
			awaitWaiting(0)
			h.must(errors.Join(h.process.Signal(syscall.SIGKILL), h.process.Wait(h.Context())))
			h.start("node")
		}
		h.send()
		awaitWaiting(1)
	})
}

func TestContractSIGTERMSaysGoodbyeAndSIGHUPEndsOnly016(t *testing.T) {
	require.Real(t)
	withProcess(t, func(h *contractHost) {
		h.must(h.Update("x:Metrics", "singleton", program.Object{"prometheus": program.Object{"@type": "Enabled"}}))
		h.must(h.process.Signal(syscall.SIGHUP))
		if h.server.Is016() {
			h.must(h.process.Wait(h.Context()))
			h.start("node")
		}
		h.eventually("the setting is in force", func() error {
			if h.client().Gauges(h.Context()) == nil {
				return errors.New("it has no metrics")
			}
			return nil
		})
		idle := h.dial.Talk(h.T, 993, "TLS\n< * OK …\n> a LOGIN ann@example.test \""+password+"\"\n< a OK …\n> b IDLE\n< + …")
		h.must(h.process.Signal(syscall.SIGTERM))
		idle.Say(h.T, "< * BYE Server shutting down.")
		h.must(h.process.Wait(h.Context()))
	})
}

func TestContractAUserHasAtMost16Sessions(t *testing.T) {
	require.Real(t)
	withProcess(t, func(h *contractHost) {
		const login = "TLS\n< * OK …\n> a LOGIN ann@example.test \"" + password + "\"\n"
		for range 16 {
			h.dial.Talk(h.T, 993, login+"< a OK …")
		}
		h.dial.Talk(h.T, 993, login+"< a NO [LIMIT] …")
	})
}

// A container's program cannot be asked for its version.
func TestContractTheAPIShowsTheSeries(t *testing.T) {
	require.Real(t)
	withProcess(t, func(h *contractHost) {
		h.config.Program, h.config.ManagementPort = "unseen", 8080
		running, err := stalwart.Connect(h.Context(), h.config, nil)
		if err != nil || running.Process().PID != 0 || running.Series() != local.SeriesOf(h.server.Version) {
			h.Errorf("the series is %q for process %d: %v", running.Series(), running.Process().PID, err)
		}
	})
}
