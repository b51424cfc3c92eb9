package stalwart

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"roster/internal/diagnosis"
)

// A start first decides, and then acts. The functions that decide change nothing, so each
// observation runs them too. Put a new condition of a start into one of them.

// startFault returns why a new process would not start, or nil. p is the current process. Without
// one, the conditions in the database of 0.16 are not tested.
func (d *Driver) startFault(ctx context.Context, p serverProcess) error {
	if err := d.configFault(); err != nil {
		return err
	}
	variables := d.variables()
	if !p.ours() && d.needsTakeOver(p) {
		inherited, err := p.heritage()
		if err != nil {
			return nil // it has just ended, or takeOver reports the error
		}
		maps.Copy(inherited, d.config.GetEnv())
		variables = inherited
	}
	return d.version.startFault(ctx, p, variables)
}

// configFault returns an error if Stalwart's config cannot be read, or is now for another series.
func (d *Driver) configFault() error {
	facts, err := ReadFacts(d.config.GetConfig())
	if err != nil {
		return err
	}
	if facts.is016 != d.facts.is016 {
		return fmt.Errorf("%s is now a config of Stalwart %s: put the old one back, or follow the steps for that upgrade", d.config.GetConfig(), facts.Series())
	}
	return nil
}

func (v v015) startFault(_ context.Context, _ serverProcess, variables map[string]string) error {
	source, _, err := v.startSettings(variables)
	if err == nil {
		_, err = source.forRoster(v.spec.Services, v.spec.Names(), true)
	}
	return err
}

// startSettings returns the operator's config and the node id in it, if a process can start with them.
func (v v015) startSettings(variables map[string]string) (source settings, node int, err error) {
	if source, err = readSettings(v.config.GetConfig()); err != nil {
		return nil, 0, err
	}
	source.expand(variables)
	node, err = strconv.Atoi(source["cluster.node-id"])
	if err != nil || node < 1 || node > maxNodeID {
		return nil, 0, fmt.Errorf("cluster.node-id in %s is %q: give each node of the cluster a number of its own from 1 to %d there; two nodes with one number lose each other's messages",
			v.config.GetConfig(), source["cluster.node-id"], maxNodeID)
	}
	return source, node, checkFQDN(source["server.hostname"], "server.hostname in "+v.config.GetConfig())
}

func (v v016) startFault(ctx context.Context, p serverProcess, variables map[string]string) error {
	_, err := v.hostnameWith(variables)
	_, unreadable := readPassword(v.config.GetPasswordFile())
	if err = cmp.Or(err, unreadable, v.jsonFault()); err != nil || p.PID == 0 {
		return err
	}
	a := v.api(p)
	all, err := a.listeners(ctx)
	a.mu.Lock()
	defer a.mu.Unlock()
	if err == nil { // the check reports a lost database or a refused login
		_, a.listenerFault = v.listenersToCreate(all)
	}
	return a.listenerFault
}

// jsonFault returns an error for a config that Stalwart cannot parse.
func (v v016) jsonFault() error {
	text, err := os.ReadFile(v.config.GetConfig())
	if err == nil {
		err = json.Unmarshal(text, new(object))
	}
	if err != nil {
		return fmt.Errorf("%s: %w: correct this file", v.config.GetConfig(), err)
	}
	return nil
}

// listenersToCreate returns the listeners that a start must add to those in the database.
func (v v016) listenersToCreate(all []listener) ([]listener, error) {
	wanted, err := missingListeners(all, v.spec.Services, true)
	if err != nil {
		return nil, err
	}
	for _, instance := range []string{"a", "b"} {
		wanted = append(wanted, listener{name: managementListener + instance, protocol: "http", bind: []string{"127.0.0.1:" + strconv.Itoa(v.port(instance))}})
	}
	var missing []listener
	for _, l := range wanted {
		at := slices.IndexFunc(all, func(o listener) bool { return o.name == l.name })
		if at < 0 {
			missing = append(missing, l)
		} else if is := all[at]; is.String() != l.String() {
			return nil, diagnosis.Errorf("Stalwart's listener %s is %s, and this node needs %s; fix: change it back in Stalwart, and give all agents the same ports and `stalwart.management_port`",
				l.name, is, l)
		}
	}
	return missing, nil
}

// String has all that this driver compares of a listener, apart from its name.
func (l listener) String() string {
	text := l.protocol + " at " + strings.Join(l.bind, ", ")
	if l.implicitTLS {
		text += " with implicit TLS"
	}
	return text
}
