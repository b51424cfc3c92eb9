package stalwart_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart"
	"roster/agent/mailserver/stalwart/local"
	"roster/integration/rig/loopback"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
)

// nobody is the id of the user as which these tests run Stalwart.
const nobody = 65534

// userNode returns a host with `user`, whose config only root can read. starts returns the user and the
// capabilities of each start of the program since its last call.
func userNode(t *testing.T, services ...string) (n *node, starts func() []string) {
	spec := specOf(t, claim("imap", 143))
	for _, name := range services {
		spec.Services = append(spec.Services, claim(name))
	}
	n = newNode(t, spec, func(s settings) {
		s.users("boss")
		s.update("x:Coordinator", program.Object{"@type": "Redis", "url": s.redis})
	})
	dir := loopback.Dir(t)
	log := filepath.Join(dir, "starts")
	n.config.User, n.config.Program = "nobody", filepath.Join(dir, "stalwart")
	write(t, log, "")
	write(t, n.config.Program, fmt.Sprintf("#!/bin/sh\necho $(id -u) $(grep CapPrm /proc/$$/status | cut -f2) >>%s\nexec %s \"$@\"\n", log, server.Path))
	n.must(os.Chmod(log, 0o666))
	n.must(os.Chmod(n.config.Program, 0o755))
	return n, func() []string {
		text, err := os.ReadFile(log)
		n.must(err)
		n.must(os.Truncate(log, 0))
		return strings.Split(strings.TrimSpace(string(text)), "\n")
	}
}

func TestEachProcessStartsAsItsUserOnceThatCanReadTheConfig(t *testing.T) {
	require.Real(t)
	t.Parallel()
	if _, inside := netns.Enter(t); !inside { // there, port 143 is free
		return
	}
	n, starts := userNode(t, "push")
	d := n.driver()
	stalwart.ShortenStop(d)
	n.set(d, imapOpen)
	n.works(d)
	old := n.modes(d, imapOpen)
	if !notice(old, local.WarnStartsAsRoot).GetAdvice() || warns(old, daemon.WarnCannotStart) {
		t.Errorf("with a config that only root can read: %+v", old)
	}

	n.must(os.Chown(n.config.Config, nobody, nobody))
	starts()
	n.must(d.Replace(t.Context())) // the old process has opened port 143 as root
	n.works(d)
	if now := n.modes(d, imapOpen); now.PID == old.PID || warns(now, local.WarnStartsAsRoot) {
		t.Errorf("with a config of the user: %+v", now)
	}
	n.set(d, daemon.Set{})
	both := daemon.Set{"imap": daemon.Open, "push": daemon.Open}
	n.set(d, both)
	n.modes(d, both)
	version := exec.Command(n.config.Program, "--version")
	version.SysProcAttr = new(syscall.SysProcAttr)
	d.Software().RunAs(version)
	n.must(version.Run())
	const lowPortsOnly = "65534 0000000000000400"
	if got := starts(); !slices.Equal(slices.Compact(slices.Clone(got)), []string{lowPortsOnly}) {
		t.Errorf("the starts had the users and capabilities %q", got)
	}
}

func TestRootReadsNoFileThatTheUserCanChoose(t *testing.T) {
	require.Real(t)
	require.Root(t)
	t.Parallel()
	for name, give := range map[string]func(config, secret string) string{
		"the config":          func(config, _ string) string { return config },
		"the config's folder": func(config, _ string) string { return filepath.Dir(config) },
		"the secret's folder": func(_, secret string) string { return filepath.Dir(secret) },
	} {
		t.Run(name, func(t *testing.T) {
			n, starts := userNode(t)
			secret, link := filepath.Join(loopback.Dir(t), "secret"), filepath.Join(loopback.Dir(t), "link")
			write(t, secret, password)
			n.must(os.Symlink(secret, link))
			config, err := json.Marshal(program.Object{"@type": "PostgreSql", "authSecret": program.Object{"@type": "File", "filePath": link}})
			n.must(err)
			write(t, n.config.Config, string(config))
			n.must(os.Chown(give(n.config.Config, secret), nobody, nobody))
			d := n.driver()
			if !warns(n.observe(d), daemon.WarnCannotStart) {
				t.Error("nothing warns before the start")
			}
			if err := d.Set(t.Context(), imapOpen); err == nil || starts()[0] != "" {
				t.Errorf("the program has run, and the start gives %v", err)
			}
		})
	}
}

func TestTheUserGetsTheLockThatRootHasLeftInItsRocksDB(t *testing.T) {
	require.Real(t)
	require.Root(t)
	t.Parallel()
	for content, want := range map[string]uint32{"": nobody, "not a lock": 0} {
		n, _ := userNode(t)
		store := loopback.Dir(t)
		lock := filepath.Join(store, "LOCK")
		write(t, lock, content)
		write(t, n.config.Config, fmt.Sprintf(`{"@type":"RocksDb", "path":%q}`, store))
		write(t, n.config.Program, "#!/bin/sh\nexit 1\n")
		n.must(os.Chown(store, nobody, nobody))
		n.must(os.Chown(n.config.Config, nobody, nobody))
		err := n.driver().Set(t.Context(), imapOpen)
		var is syscall.Stat_t
		if n.must(syscall.Stat(lock, &is)); is.Uid != want {
			t.Errorf("a file with %q belongs to %d; the start gave %v", content, is.Uid, err)
		}
	}
}
