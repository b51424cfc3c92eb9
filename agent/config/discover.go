package config

import (
	"context"
	"errors"
	"os"
	"strings"

	"roster/agent/mailserver"
	"roster/agent/mailserver/discover"
	"roster/agent/mailserver/known"
	"roster/internal/slice"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// Discovery has what the operator says about a host, beyond what its daemons know.
type Discovery struct {
	// Node is the node's id. Empty: the host's name.
	Node string
	// Hosts are the addresses that clients dial. Empty: those of this host.
	Hosts []string
	// Balancers are the addresses or networks that may ask the agent's port for balancers. Empty:
	// the agent has no such port.
	Balancers []string
	// Region, Zone and Labels are the keys of the config with these names.
	Region, Zone string
	Labels       map[string]string
	// Answer returns the value for a question about a daemon. key is storage, admin or
	// password-file. After ErrUnanswered, the config has that daemon only as a comment.
	Answer func(key, question string) (string, error)
}

// ErrUnanswered means that a question of a Discovery has no answer.
var ErrUnanswered = errors.New("no answer")

// Discover returns a config in observe mode for the daemons that run on this host, and its
// text with comments. It changes nothing.
func (q Discovery) Discover(ctx context.Context) (*filev1.AgentConfig, []byte, error) {
	found, notes, err := discover.Find(ctx, known.Discoverers(), q.Hosts)
	if err != nil {
		return nil, nil, err
	}
	Config{Daemons: slice.Map(found, func(d *discover.Daemon) *filev1.DaemonConfig { return d.Config })}.addPresetNeeds()
	config := &filev1.AgentConfig{Mode: v1.AgentMode_AGENT_MODE_OBSERVE, Node: q.Node, Dir: DefaultDir, Region: q.Region, Zone: q.Zone, Labels: q.Labels}
	if q.Node == "" {
		config.Node, _ = os.Hostname() // an empty id is reported below
	}
	if len(q.Balancers) > 0 {
		config.Balancer = &filev1.BalancerConfig{Listen: UsualBalancerPort, Allow: q.Balancers}
	}
	for _, d := range found {
		missing, err := q.complete(ctx, d)
		if err != nil {
			return nil, nil, err
		}
		if len(missing) > 0 {
			d.LeaveOut(missing, found)
		} else {
			config.Daemons = append(config.Daemons, d.Config)
		}
		notes = append(notes, d.Name()+": "+strings.Join(d.Notes, "\n"))
	}
	text := firstConfigHeading
	if len(found) > 0 {
		text = "# Until its node is activated, this agent only reports.\n# See docs/reference/agent-config.md.\n"
	}
	for _, note := range notes {
		text += "# " + strings.ReplaceAll(note, "\n", "\n#   ") + "\n" // a daemon's error may have several lines
	}
	text += string(strictyaml.Format(config))
	raw := &filev1.AgentConfig{}
	file := configFile.Read("the discovered config", []byte(text), raw)
	return config, []byte(text), file.Check(findingsOfNew(raw))
}

// findingsOfNew checks a config for a host that may not have joined yet. It tolerates no value.
func findingsOfNew(raw *filev1.AgentConfig) strictyaml.Findings {
	c := &checker{Config: configOf(raw, "/")}
	c.Members, c.Dir = []string{"127.0.0.1:7401"}, os.DevNull
	c.Findings = c.findings()
	c.addNew(c.limitFindings())
	return c.Findings
}

// complete adds the operator's answers to a daemon, and returns the keys that have none.
func (q Discovery) complete(ctx context.Context, d *discover.Daemon) (missing []string, err error) {
	for _, question := range d.Questions(keepsMailboxes(d.Config)) {
		if *question.Into, err = q.Answer(question.Key, question.Text); errors.Is(err, ErrUnanswered) {
			missing = append(missing, question.Key)
		} else if err != nil {
			return nil, err
		}
	}
	if server, knows := known.As[mailserver.StoreFinder](d.Config); knows && d.Config.GetStorage() == LocalStorage {
		if err := server.NotLocal(ctx); err != nil {
			return nil, err
		}
	}
	if d.Answered != nil && missing == nil {
		d.Answered(ctx, Claims(Config{Daemons: []*filev1.DaemonConfig{d.Config}}, nil).GetServices())
	}
	return missing, nil
}
