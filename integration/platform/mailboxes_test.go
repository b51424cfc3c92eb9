package platform

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/proto/reasons"
)

// awaitRisk waits until status is not OK for a cause that puts mail at risk. Such a finding pages.
func (p *fixture) awaitRisk(code string) {
	p.T.Helper()
	cluster.Until(p.T, platform.Bound, "status has "+code, func() error {
		var status struct {
			State    string
			Findings []struct {
				Cause   cluster.Reason
				Effects cluster.Reasons
			}
		}
		p.Must(p.JSON(&status, "status"))
		for _, f := range status.Findings {
			if status.State != "ok" && f.Cause.Is(code) && f.Effects.Include(reasons.EffectMailAtRisk) {
				return nil
			}
		}
		return fmt.Errorf("%+v", status)
	})
}

// awaitClients waits until so many nodes get clients of a service, and returns them.
func (p *fixture) awaitClients(service string, count int) (nodes []string) {
	p.T.Helper()
	cluster.Until(p.T, platform.Bound, fmt.Sprint(count, " nodes get clients of ", service), func() error {
		closed := p.Closed()
		nodes = slices.DeleteFunc(p.Names(), func(node string) bool { return slices.Contains(closed[node], service) })
		return unless(len(nodes) == count, fmt.Sprint(nodes, " do"))
	})
	return nodes
}

// editAgents changes the config of each agent with a script for sed.
func (p *fixture) editAgents(script string) {
	p.T.Helper()
	for _, h := range p.Hosts {
		h.Sh(`sed -i -E '` + script + `' /etc/roster/agent.yaml; kill -HUP $(cat /run/agent.pid)`)
	}
}

func (p *fixture) pool(keys string) string {
	return p.File("pool.yaml", "name: platform\npools: [{name: mail, services: [imap], "+keys+"}]\n")
}

func TestWithoutUsersAStoreGetsNoSecondDovecot(t *testing.T) {
	require.Long(t)
	t.Parallel()
	p := boot(t, platform.Options{})
	if p == nil {
		return
	}
	p.AdoptWith("")
	p.awaitRisk(reasons.UsersMixed)
	p.Until(platform.Bound, "both Dovecots are ready", func(s *cluster.Status) error { return unless(s.Ready()["imap"] == 2, "not yet") })
	chosen := p.Hosts[slices.Index(p.Names(), p.awaitClients("imap", 1)[0])]
	chosen.Sh("doveadm stop")
	cluster.Until(t, platform.Bound, "the other Dovecot gets the clients", func() error {
		return unless(p.awaitClients("imap", 1)[0] != chosen.Name, "not yet")
	})
	chosen.Sh("timeout 60 sh -c 'until dovecot; do sleep 1; done'")
	p.Until(platform.Bound, "both Dovecots are ready again", func(s *cluster.Status) error { return unless(s.Ready()["imap"] == 2, "not yet") })
	if p.awaitClients("imap", 1)[0] == chosen.Name {
		t.Error("the clients go back, while the other Dovecot has their mailboxes open")
	}
	for _, command := range [][]string{{"topology", "import"}, {"topology", "apply", "--yes", "--allow-stop", "-f", p.pool("all: true")}} {
		if result := p.CLI(command...); result.Code == 0 || allHave("user_proxy", result.Stderr) != nil {
			t.Fatalf("both Dovecots may serve: %s", result)
		}
	}

	p.Order(platform.Bound, "topology", "apply", "--yes", "--allow-stop", "-f", p.pool("count: 1"))
	p.Order(platform.Bound, append([]string{"node", "activate", "--allow-stop"}, p.Names()...)...)
	p.Settled(platform.Bound, "platform")
	cluster.Until(t, platform.Bound, "status is OK", p.StatusOK)
	only := slices.Index(p.Names(), p.awaitClients("imap", 1)[0])
	p.Hosts[only].Agent.Stop()
	p.Until(platform.Bound, "the node is down", func(s *cluster.Status) error { return unless(s.Nodes[only].State == "down", "not yet") })
	time.Sleep(3 * time.Second) // a stand-in would start at once
	status, err := p.Status()
	p.Must(err)
	if services := status.Nodes[1-only].Services; len(services) > 0 {
		t.Errorf("the spare has %v, beside a Dovecot that still runs", services)
	}
	p.Must(allHave("roster node remove --force "+p.Hosts[only].Name, p.CLI("status").Stdout))
	t.Log(p.CLI("status"), p.CLI("survive"))
	p.Hosts[only].Sh("doveadm stop")
	p.Order(platform.Bound, "node", "remove", "--force", "--yes", p.Hosts[only].Name)
	p.Until(platform.Bound, "the spare serves", func(s *cluster.Status) error { return unless(s.Ready()["imap"] == 1, s.Sentences.String()) })
}

// An agent that has run before accepts such an entry, as one from the last release.
func TestDaemonsWithoutStorageKeepTheirClientsAndPage(t *testing.T) {
	require.Long(t)
	t.Parallel()
	p := boot(t, platform.Options{})
	if p == nil {
		return
	}
	p.AdoptWith(`sed -i '/^daemons:/,$d' /etc/roster/agent.yaml
		echo "daemons: [{driver: external, storage: nfs-1, services: [{name: imap, endpoints: [{host: $ADDRESS, port: 993, tls: implicit}]}]}]" >>/etc/roster/agent.yaml`)
	p.awaitClients("imap", 2)
	p.Order(platform.Bound, "topology", "apply", "--yes", "-f", p.pool("all: true"))
	p.Order(platform.Bound, append([]string{"node", "activate"}, p.Names()...)...)
	p.editAgents("s/storage: nfs-1, //")
	p.awaitRisk(reasons.StorageMissing)
	p.awaitClients("imap", 2)
	if out, err := p.Hosts[0].Try(`"$ROSTER" agent check`); err == nil || allHave("storage: local", fmt.Sprint(out, err)) != nil {
		t.Errorf("agent check: %s, %v", out, err)
	}
	p.editAgents("s/driver: external,/& storage: nfs-1,/")
	cluster.Until(t, platform.Bound, "status is OK", p.StatusOK)
}

// Without the key, the cluster is in a state that the last release has allowed.
func TestDovecotsThatServeWithoutUsersKeepTheirClientsAndPage(t *testing.T) {
	require.Long(t)
	t.Parallel()
	p := start(t, platform.Options{})
	if p == nil {
		return
	}
	p.editAgents("s/user_proxy: true/user_proxy: false/")
	p.awaitRisk(reasons.UsersMixed)
	p.awaitClients("imap", 2)
	p.Must(p.Client().Work())
	if result := p.CLI("maintenance", "run", "--yes", "--nodes", "mail-1"); result.Code == 0 || allHave("user_proxy", result.String()) != nil {
		t.Errorf("a maintenance takes a node that would not return: %s", result)
	}
	p.editAgents("s/user_proxy: false/user_proxy: true/")
	cluster.Until(t, platform.Bound, "status is OK", p.StatusOK)
}

// The machine may have no NFS. So this mounts another type that hosts share, and lets nothing serve it.
func TestTheJoinRefusesLocalStorageOnSharedFiles(t *testing.T) {
	require.Long(t)
	t.Parallel()
	p := boot(t, platform.Options{Hosts: 1})
	if p == nil {
		return
	}
	h, join := p.Hosts[0], `"$ROSTER" agent join `+p.Token("agent")+` --node "$NAME" --storage local`
	const mount = `mkdir -p /var/vmail/example.test/far; exec 3<>/dev/fuse
		mount -i -t fuse.glusterfs -o fd=3,rootmode=40000,user_id=0,group_id=0 files:/mail /var/vmail/example.test/far`
	if out, err := h.Try(mount); err != nil {
		t.Skipf("this machine cannot mount FUSE: %v\n%s", err, out)
	}
	if out, err := h.Try(join); err == nil || allHave("files:/mail", fmt.Sprint(out, err)) != nil {
		t.Fatalf("the join: %s, %v", out, err)
	}
	h.Sh(`test ! -e /etc/roster/agent.yaml; umount -l /var/vmail/example.test/far; ` + join)
	h.Sh(mount)
	if out, err := agentCheck(h); err == nil || allHave("files:/mail", out) != nil {
		t.Errorf("agent check: %s", out)
	}
	h.Sh("umount -l /var/vmail/example.test/far")
}

// awaitBackends waits until the balancers of inbound mail have these backends, such as "mail-1+mail-2".
func (p *fixture) awaitBackends(want ...string) {
	p.T.Helper()
	const each = `{{range .Backends}}{{if eq .Service "smtp-inbound"}} {{range $i, $s := .Servers}}{{if $i}}+{{end}}{{.Node}}{{end}}{{end}}{{end}}`
	template := p.File("backends.tmpl", each)
	cluster.Until(p.T, platform.Bound, fmt.Sprint("the backends are ", want), func() error {
		result := p.CLI("endpoint", "render", "--template", template)
		return unless(slices.Equal(strings.Fields(result.Stdout), want), result.String())
	})
}

func TestAPostfixThatDeliversToItsOwnDiskHasItsOwnBackend(t *testing.T) {
	require.Long(t)
	t.Parallel()
	p := boot(t, platform.Options{})
	if p == nil {
		return
	}
	p.AdoptWith("sed -i 's/storage: nfs-1/storage: local/' /etc/roster/agent.yaml")
	p.Serve()
	p.awaitBackends("mail-1", "mail-2")
	p.editAgents(`s/^( *)- preset: postfix.*/&\n\1  routes_mail: true/`)
	p.awaitBackends("mail-1+mail-2")
}
