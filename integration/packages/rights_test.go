package packages

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"roster/integration/rig/await"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
)

// letAct lets the packaged agent start and stop daemons, as docs/mail-servers/README.md says.
func letAct(h *systemd.Host) {
	h.Run("mkdir", "-p", "/etc/systemd/system/roster-agent.service.d")
	h.Run("ln", "-s", "/dev/null", "/etc/systemd/system/roster-agent.service.d/observe.conf")
	h.Run("systemctl", "daemon-reload")
}

func TestThePackagedAgentHasExactlyTheRightsToObserve(t *testing.T) {
	require.Slow(t)
	require.Debian(t)
	deb := build(t, "1.0.0")
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	on := network.Host()
	h := systemd.Boot(t, on, map[string]string{
		"/srv/roster.deb": read(t, deb),
		"/etc/roster/agent.yaml": strings.ReplaceAll(`mode: observe
node: mail-1
dir: /var/lib/roster/agent
members: ["127.0.0.1:7401"]
daemons:
  - preset: dovecot
    storage: local
    services: [{name: imap, endpoints: [{host: HOST, port: 143, tls: starttls}]}]
  - preset: postfix
    services: [{name: smtp-inbound, endpoints: [{host: HOST, port: 25, tls: starttls}]}]
  - name: web
    driver: process
    storage: local
    services: [{name: web, endpoints: [{host: HOST, port: 80}]}]
    process: {argv: [/usr/sbin/apache2, -DFOREGROUND]}
`, "HOST", on.Address),
	}, "dovecot.service", "postfix.service", "apache2.service")
	h.Run("dpkg", "--install", "/srv/roster.deb")

	property := func(name string) string {
		return h.Run("systemctl", "show", "--value", "--property="+name, "roster-agent")
	}
	user, rights := property("User"), strings.Fields(property("CapabilityBoundingSet"))
	look := func(rights []string) string {
		all := strings.Join(rights, " ")
		out, _ := h.Command("systemd-run", "--quiet", "--pipe", "--wait", "--property=User="+user,
			"--property=AmbientCapabilities="+all, "--property=CapabilityBoundingSet="+all, "roster", "agent", "check", "-o", "json").Output()
		return strings.TrimSpace(string(out))
	}
	asRoot := h.Run("roster", "agent", "check", "-o", "json")
	if got := look(rights); got != asRoot {
		t.Errorf("user %s with %v sees\n%s\nroot sees\n%s", user, rights, got, asRoot)
	}
	for i, right := range rights {
		if look(slices.Delete(slices.Clone(rights), i, i+1)) == asRoot {
			t.Errorf("%s is not needed", right)
		}
	}

	h.Run("roster", "init", "--no-certificates", "--cluster", "mail", "--name", "m1", "--data", data)
	h.Run("systemctl", "enable", "--now", "roster-server", "roster-agent")
	daemon := h.Run("systemctl", "show", "--value", "--property=MainPID", "dovecot")
	await.Within(t, bound, pace, "the node serves", func() error { return frozen(h, false) })
	h.Run("roster", "node", "activate", "mail-1", "--allow-stop")
	await.Within(t, bound, pace, "the node is frozen, since its agent may not act", func() error { return frozen(h, true) })
	h.Run("sh", "-c", "grep -v observe /etc/roster/agent.yaml >/etc/roster/act.yaml")
	check := []string{"roster", "agent", "check", "--config", "/etc/roster/act.yaml"}
	if out, err := h.Command(check...).CombinedOutput(); err == nil {
		t.Errorf("the check finds no fault in a config that needs more rights:\n%s", out)
	}
	letAct(h)
	h.Run(check...)
	h.Run("systemctl", "restart", "roster-agent")
	await.Within(t, bound, pace, "the agent acts", func() error { return frozen(h, false) })
	if now := h.Run("systemctl", "show", "--value", "--property=MainPID", "dovecot"); now != daemon {
		t.Errorf("Dovecot was restarted: its process is %s, before %s", now, daemon)
	}
}

// frozen returns an error unless the node serves IMAP, and is frozen by its host or not.
func frozen(h *systemd.Host, want bool) error {
	out, err := h.Command("roster", "node", "get", "mail-1", "-o", "json").Output()
	if err != nil {
		return errors.New("there is no node")
	}
	var answer struct {
		Node struct {
			HostFreeze string `json:"host_freeze"`
			Reports    []struct{ Service, State string }
		}
	}
	if err := json.Unmarshal(out, &answer); err != nil {
		return err
	}
	serves := slices.Contains(answer.Node.Reports, struct{ Service, State string }{"imap", "serving"})
	if (answer.Node.HostFreeze != "") != want || !serves {
		return fmt.Errorf("%s", out)
	}
	return nil
}
