package story

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"roster/fsm/topology"
	v1 "roster/proto/roster/v1"
)

var (
	// modelServices are the services of the examples.
	modelServices = []string{"imap", "jmap", "webdav", "smtp-inbound", "smtp-outbound"}
	// services are those that a simulated host can run.
	services = append(slices.Clone(modelServices), "exchange")
)

// The services without a port or clients.
const (
	Task = "housekeeping"
	Push = "push"
)

// IsTask reports whether a service has no port and no clients.
func IsTask(service string) bool { return service == Task || service == Push }

func checkServices(names []string) error {
	for i, name := range names {
		if !slices.Contains(services, name) && !IsTask(name) || slices.Contains(names[:i], name) {
			return fmt.Errorf("%q is not a service, or is named twice; fix: choose from %v", name, services)
		}
	}
	return nil
}

// checkWhole checks that the cluster, its hosts and its topologies fit together.
func (s *Story) checkWhole() error {
	if len(s.Cluster.Services) == 0 || len(s.Hosts) == 0 || len(s.Topologies) == 0 {
		return errors.New("it needs a line `cluster SERVICE`, a line `host ID`, and a topology below `-- NAME --`")
	}
	if s.Cluster.Local && len(s.Stores()) < len(s.Hosts) {
		return errors.New("with local=yes, no two hosts share a store; fix: give each host its own `store`")
	}
	if s.Cluster.Users != "" && !slices.Contains(s.Cluster.Services, "imap") {
		return errors.New("`users` needs imap; fix: add it to the line `cluster`")
	}
	if s.Cluster.Load != 0 && (s.Cluster.Users != "" || !slices.Contains(s.Cluster.Services, "imap")) {
		return errors.New("only imap without `users` has a load; fix: remove `load`")
	}
	if err := s.checkSessions(); err != nil {
		return err
	}
	if s.Cluster.Users != "" && s.Cluster.Combined {
		return errors.New("the simulated Dovecot has only imap; fix: remove `users` or `combined`")
	}
	if s.Cluster.Watchdog != "" && (s.Cluster.Combined || s.Cluster.IdleCheck || s.Cluster.Users != "") {
		return errors.New("only a plain daemon has a watchdog; fix: remove `combined`, `idle-check` and `users`")
	}
	if s.Has(EditConfig) && s.Cluster.Users == "" {
		return errors.New("only Dovecot has a config; fix: add `users=manual` to the line `cluster`")
	}
	if s.Has(Deafen) && !s.Cluster.Combined {
		return errors.New("only a combined daemon hears other nodes; fix: add `combined=yes` to the line `cluster`")
	}
	if s.Has(FailSessions) && !s.Cluster.Combined {
		return errors.New("only a combined daemon logs its sessions; fix: add `combined=yes` to the line `cluster`")
	}
	if !s.Cluster.Outside && slices.ContainsFunc(s.Steps, func(step Step) bool { return slices.Contains(outsideVerbs, step.Verb) }) {
		return fmt.Errorf("the steps %v need a verifier and a balancer; fix: add `outside=yes` to the line `cluster`", outsideVerbs)
	}
	for _, file := range s.Topologies {
		t, err := topology.Parse(file.Name, file.Source)
		if err == nil && t.GetName() != file.Name {
			err = fmt.Errorf("the topology has another name; fix: write `name: %s`", file.Name)
		}
		if err == nil {
			err = s.checkPools(topology.Effective(t).GetPools())
		}
		if err != nil {
			return fmt.Errorf("below `-- %s --`: %w", file.Name, err)
		}
	}
	return nil
}

func (s *Story) checkPools(pools []*v1.Pool) error {
	for _, p := range pools {
		for _, service := range p.GetServices() {
			if !slices.Contains(s.Cluster.Services, service) {
				return fmt.Errorf("no host runs %s; fix: add it to the line `cluster`", service)
			}
		}
	}
	stores := s.Stores()
	for _, store := range stores {
		if len(stores) > 1 && !slices.ContainsFunc(pools, func(p *v1.Pool) bool { return p.GetName() == store }) {
			return fmt.Errorf("store %s has no pool; fix: add one with `name: %[1]s` and `where: {store: %[1]s}`", store)
		}
	}
	return nil
}

// examples has a value for each option that a step may need.
var examples = Options{
	"service": "imap", "member": "m1", "by": "40s", "total": "500", "schema": "2", "after": "20s", "max": "1", "bake": "5s", "deadline": "40s", "takes": "5s",
}

func (s *Story) checkOptions(step Step, k kind) error {
	missing := Options{}
	for _, key := range k.needs {
		if step.Options[key] == "" {
			missing[key] = examples[key]
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("%s lacks options; fix: add them, as in `%s`", step.Verb, join("…", nil, missing))
	}
	keys := slices.Concat([]string{"for"}, k.needs, k.may)
	if ways := slices.Concat(k.ways, k.storyWays); len(ways) > 0 {
		if keys = append(keys, "how"); !slices.Contains(ways, step.How()) {
			return fmt.Errorf("how=%s is not one of %v", step.How(), ways)
		}
	}
	return s.check(step.Options, keys...)
}

func (s *Story) checkTargets(step Step, kind targetKind) error {
	var names []string
	switch kind {
	case hosts:
		names = s.hostIDs()
	case members:
		names = append([]string{Leader}, Members...)
	case topologies:
		for _, t := range s.Topologies {
			names = append(names, t.Name)
		}
	}
	unknown := func(target string) bool { return !slices.Contains(names, target) }
	if slices.ContainsFunc(step.Targets, unknown) || kind != nothing && len(step.Targets) == 0 {
		return fmt.Errorf("%s has the targets %v; it takes some of %v", step.Verb, step.Targets, names)
	}
	return nil
}

// check returns an error if an option is not one of keys, or has a wrong value.
func (s *Story) check(o Options, keys ...string) error {
	for key, value := range o {
		if !slices.Contains(keys, key) {
			return fmt.Errorf("there is no option %q here; the options are %v", key, keys)
		}
		if want := s.expected(key, value); want != "" {
			return fmt.Errorf("%s=%s must be %s", key, value, want)
		}
	}
	return nil
}

// expected describes the values of an option, or returns "" if value is one of them.
func (s *Story) expected(key, value string) string {
	choices := map[string][]string{
		"service": s.Cluster.Services, "member": Members, "writes": {"yes"}, "patient": {"yes"},
		"local": {"yes"}, "late": {"yes"}, "combined": {"yes"}, "empty": {"yes"}, "via": vias,
		"idle-check": {"yes"}, "watchdog": watchdogs, "outside": {"yes"}, "users": {"fence", "manual"}, "queue": queueChoices,
		"mailboxes": {"dovecot", "unnamed", "delivered"},
	}
	switch key {
	case "for", "after", "by", "bake", "deadline", "takes", "latency", "start", "from", "until":
		if _, err := time.ParseDuration(value); err != nil {
			return "a duration such as 20s"
		}
	case "seed", "schema", "round-trip", "max", "total", "load", "capacity", "sessions", "busy":
		if _, err := strconv.ParseUint(value, 10, 64); err != nil {
			return "a whole number"
		}
	}
	if some := choices[key]; some != nil && !slices.Contains(some, value) {
		return fmt.Sprint("one of ", some)
	}
	return ""
}
