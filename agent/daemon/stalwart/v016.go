package stalwart

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"roster/agent/daemon/process"
	"roster/proto/pause"
)

// v016 implements version for Stalwart 0.16. That version has listeners and
// roles in a database that all nodes share. An environment variable of each
// process names its role.
type v016 struct{ *Driver }

// outboundTask is a task that every role must have. A process without it stops
// accepting mail after exactly 1,024 messages, and probes do not notice that.
const outboundTask = "outboundMta"

const (
	roleVariable = "STALWART_ROLE"
	hostVariable = "STALWART_HOSTNAME"
)

// arguments creates the missing listeners and the role. It reads the role
// again, because Stalwart opens all listeners if it does not find the role.
func (v v016) arguments(ctx context.Context, i process.Instance) (argv, env []string, err error) {
	argv = []string{"--config", v.config.GetConfig()}
	host, err := v.hostname()
	if err != nil {
		return nil, nil, err
	}
	if i.Name == "b" {
		host = second(host)
	}
	password, err := readPassword(v.config.GetPasswordFile())
	if err != nil {
		return nil, nil, err
	}
	env = []string{hostVariable + "=" + host, "STALWART_RECOVERY_ADMIN=" + v.config.GetAdmin() + ":" + password}
	role := ""
	prepare := func(a api) error {
		role, err = v.sharedRole(ctx, a, i)
		return err
	}
	if other := v.running(ctx); other.PID != 0 && !v.isBlocked(ctx) {
		err = prepare(v.api(other))
	} else {
		err = v.inRecovery(ctx, v.port(i.Name), argv, env, prepare)
	}
	return argv, append(env, roleVariable+"="+role), err
}

// inRecovery runs Stalwart in its recovery mode until do returns. In that mode,
// only the management port is open.
func (v v016) inRecovery(ctx context.Context, managementPort int, argv, env []string, do func(api) error) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	port := strconv.Itoa(managementPort)
	cmd := exec.CommandContext(ctx, v.config.GetProgram(), argv...) //nolint:gosec // from this host's own config
	cmd.Dir = v.spec.Dir
	cmd.Env = slices.Concat(v.environment(), env, []string{"PATH=" + os.Getenv("PATH"), "STALWART_RECOVERY_MODE=1", "STALWART_RECOVERY_MODE_PORT=" + port})
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second
	// The process must also end if the agent is killed.
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	var said strings.Builder
	cmd.Stdout, cmd.Stderr = &said, &said
	ended := make(chan error, 1)
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() { ended <- cmd.Wait() }()
	a := api{"http://127.0.0.1:" + port, v.login}
	for tries := 0; v.check(ctx, a) != nil; tries++ {
		select {
		case err := <-ended:
			return fmt.Errorf("Stalwart ended while its listeners were prepared (%w): %s", err, lastLine(said.String()))
		default:
		}
		if !pause.For(ctx, pause.Doubled(20*time.Millisecond, time.Second, tries)) {
			break
		}
	}
	err := do(a)
	cancel()
	<-ended //nolint:errcheck // it was asked to end
	return err
}

func lastLine(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return lines[len(lines)-1]
}

// sharedRole calls role again if it fails, because nodes that start at the same
// time create the same objects. Stalwart refuses a second object with the same
// name, or says that the name is not available. The next attempt finds the
// objects of the other node.
func (v v016) sharedRole(ctx context.Context, a api, i process.Instance) (name string, err error) {
	for tries := range 10 {
		if name, err = v.role(ctx, a, i); err == nil || !pause.For(ctx, pause.Doubled(20*time.Millisecond, time.Second, tries)) {
			break
		}
	}
	return name, err
}

// role creates the role of a process and the listeners that it refers to, and
// returns the role's name.
func (v v016) role(ctx context.Context, a api, i process.Instance) (string, error) {
	all, err := a.listeners(ctx)
	if err != nil {
		return "", err
	}
	more, err := missing(all, v.spec.Services, true)
	if err != nil {
		return "", err
	}
	for _, name := range []string{"a", "b"} {
		l := listener{name: "roster-management-" + name, protocol: "http", bind: []string{"127.0.0.1:" + strconv.Itoa(v.port(name))}}
		at := slices.IndexFunc(all, func(o listener) bool { return o.name == l.name })
		if at < 0 {
			more = append(more, l)
		} else if !slices.Equal(all[at].bind, l.bind) {
			return "", fmt.Errorf("Stalwart's listener %s is at %s: write the same `stalwart.management_port` in the config of every agent", l.name, all[at].bind)
		}
	}
	for _, l := range more {
		bind := make(object)
		for _, address := range l.bind {
			bind[address] = true
		}
		l.id, err = a.create(ctx, "x:NetworkListener", object{"name": l.name, "protocol": l.protocol, "bind": bind, "useTls": true, "tlsImplicit": l.implicitTLS})
		if err != nil {
			return "", err
		}
		all = append(all, l)
	}
	if err := v.keepApart(ctx, a, all); err != nil {
		return "", err
	}

	ids := make(object)
	for _, l := range all {
		if strings.HasPrefix(l.name, "roster-management-") && l.name != "roster-management-"+i.Name {
			ids[l.id] = true
		}
	}
	for _, l := range closed(all, v.spec.Services, i.Services) {
		ids[l.id] = true
	}
	name := "roster-" + i.Name
	for _, s := range v.spec.Services {
		if len(s.GetEndpoints()) > 0 && !slices.Contains(i.Services, s.GetName()) {
			name += "-without-" + s.GetName()
		}
	}
	want := object{"name": name, "tasks": map[string]any{"@type": "EnableAll"},
		"listeners": map[string]any{"@type": "DisableSome", "listenerIds": map[string]any(ids)}}
	role, err := a.role(ctx, name)
	if err == nil && role == nil {
		if _, err = a.create(ctx, "x:ClusterRole", want); err == nil {
			role, err = a.role(ctx, name)
		}
	}
	if err != nil {
		return "", err
	}
	if role == nil || !role.sendsMail() || !reflect.DeepEqual(role.inner("listeners").inner("listenerIds"), ids) {
		return "", fmt.Errorf("Stalwart's role %s is not as this node needs it: give the services of all nodes the same ports, or remove the role, and it is made anew", name)
	}
	return name, nil
}

func (a api) listeners(ctx context.Context) ([]listener, error) {
	objects, err := a.list(ctx, "x:NetworkListener")
	var found []listener
	for _, o := range objects {
		found = append(found, listener{id: o.text("id"), name: o.text("name"), protocol: o.text("protocol"),
			implicitTLS: o.has("tlsImplicit"), bind: slices.Sorted(maps.Keys(o.inner("bind")))})
	}
	return found, err
}

func (a api) role(ctx context.Context, name string) (object, error) {
	roles, err := a.list(ctx, "x:ClusterRole")
	if at := slices.IndexFunc(roles, func(o object) bool { return o.text("name") == name }); at >= 0 {
		return roles[at], err
	}
	return nil, err
}

// sendsMail reports whether a role has the task outboundMta.
func (o object) sendsMail() bool {
	tasks := o.inner("tasks")
	named := tasks.inner("taskTypes").has(outboundTask)
	switch tasks.text("@type") {
	case "EnableAll":
		return true
	case "EnableSome":
		return named
	case "DisableSome":
		return !named
	}
	return false
}

// switchOutbound does nothing, because 0.16 can stop the queue only on all
// nodes together.
func (v v016) switchOutbound(context.Context, api, bool) error { return nil }

func (v v016) sending(context.Context, api) (bool, error) { return true, nil }

// claimNode does nothing, because 0.16 assigns the node ids itself.
func (v v016) claimNode(context.Context, api) error { return nil }

// askAgainWhetherBlocked is the pause between two tests of a process whose role
// has no outboundMta. Each test uses up one of its 1,024 messages.
const askAgainWhetherBlocked = time.Hour

// blocked tests processes that this driver did not start. The driver's own
// processes have a role with outboundMta. The only certain test that sends no
// mail is a reload of the settings: a blocked process does not answer it.
func (v v016) blocked(ctx context.Context, a api) (is bool, detail string, err error) {
	p := v.running(ctx)
	name := p.Environment(roleVariable)
	if name == "" || p.ours() {
		return false, "", nil
	}
	role, err := a.role(ctx, name)
	if err != nil || role == nil || role.sendsMail() {
		return false, "", err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.asked != p.ID || !v.Driver.blocked && time.Since(v.askedAt) > askAgainWhetherBlocked {
		err := a.applySettings(ctx)
		if ctx.Err() != nil {
			return false, "", ctx.Err()
		}
		timeout, ok := errors.AsType[net.Error](err)
		v.asked, v.askedAt, v.Driver.blocked = p.ID, time.Now(), ok && timeout.Timeout()
	}
	if v.Driver.blocked {
		return true, fmt.Sprintf("Stalwart takes no mail any more, since its role %s has no task %s: restart it", name, outboundTask), nil
	}
	return false, fmt.Sprintf("Stalwart will take no more mail after 1,024 messages, since its role %s has no task %s: replace its process soon, with `roster node drain` and `roster node undrain`",
		name, outboundTask), nil
}

// isBlocked reports whether the last test found that the current process no
// longer accepts mail.
func (d *Driver) isBlocked(ctx context.Context) bool {
	p := d.running(ctx)
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.blocked && d.asked == p.ID
}

func (v v016) queued(ctx context.Context, a api) (uint32, error) {
	var answer struct {
		Total uint32 `json:"total"`
	}
	err := a.objects(ctx, "x:QueuedMessage/query", object{"calculateTotal": true, "limit": 1}, &answer)
	return answer.Total, err
}

// check reads the list of cluster nodes from the database.
func (v v016) check(ctx context.Context, a api) error {
	_, err := a.list(ctx, "x:ClusterNode")
	return err
}

func (v v016) allowed(ctx context.Context, a api) (allowed, blocked []netip.Prefix, err error) {
	for kind, into := range map[string]*[]netip.Prefix{"x:AllowedIp": &allowed, "x:BlockedIp": &blocked} {
		found, err := a.list(ctx, kind)
		if err != nil {
			return nil, nil, err
		}
		for _, o := range found {
			*into = append(*into, network(o.text("address"))...)
		}
	}
	return allowed, blocked, nil
}

func (v v016) exempt(addresses []netip.Addr) []request {
	create := make(object)
	for i, ip := range addresses {
		create[strconv.Itoa(i)] = object{"address": ip.String()}
	}
	return []request{{http.MethodPost, "/jmap/", jmapRequest(
		[]any{"x:AllowedIp/set", object{"create": create}, "0"},
		[]any{"x:Action/set", object{"create": object{"r": object{"@type": "ReloadSettings"}}}, "1"},
	)}}
}

// keepApart makes each port serve only JMAP or only WebDAV. The rules apply to
// the whole cluster. It does nothing if the operator has own rules.
func (v v016) keepApart(ctx context.Context, a api, all []listener) error {
	if v.onePort {
		return v.switchPaths(ctx, a)
	}
	wanted := rules(all, v.spec.Services, v.spec.Names())
	now, err := a.only(ctx, "x:Http")
	if err != nil || len(wanted) == 0 || len(now.inner("allowedEndpoints").inner("match")) > 0 {
		return err
	}
	match := make(object)
	for i, r := range wanted {
		match[strconv.Itoa(i)] = object{"if": fmt.Sprintf("listener == '%s' && starts_with(path, '%s')", r.listener, r.path), "then": r.status}
	}
	if err := a.update(ctx, "x:Http", object{"allowedEndpoints": object{"match": match, "else": "200"}}); err != nil {
		return err
	}
	// An error can be ignored, because each process reads the settings when it
	// starts.
	_ = a.applySettings(ctx)
	return nil
}
