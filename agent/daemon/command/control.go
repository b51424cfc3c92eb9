package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

// Commands are the commands for a running daemon, as in the agent's config. All
// of them are optional. filev1.ProcessConfig says what each one does.
type Commands interface {
	GetApply() []string
	GetSessions() []string
	GetQueue() []string
	GetEndSessions() []string
}

// Control runs the commands for a running daemon.
type Control struct {
	Runner
	Commands
}

// Count adds the number of sessions of each service, and of queued messages, to
// an observation. A number that cannot be determined stays nil, and gets a notice.
func (c Control) Count(ctx context.Context, o *daemon.Observation, env ...string) {
	open, err := c.sessions()
	complete, listens := sockets.Complete(c.Spec.Services, int(o.PID))
	for i, claim := range c.Spec.Services {
		service, err := o.Services[claim.GetName()], err
		switch {
		case len(c.GetSessions()) > 0:
			service.Sessions, err = c.number(ctx, "sessions", c.GetSessions(), append(slices.Clone(env), "ROSTER_SERVICE="+claim.GetName()))
		case len(claim.GetEndpoints()) == 0:
			continue
		case err == nil:
			if err = c.hidden(open, claim, service.Mode, listens); err == nil {
				service.Sessions = new(uint32(open.Count(complete[i].GetEndpoints())))
			}
		}
		o.AddUnknown(v1.Observed_OBSERVED_SESSIONS, claim.GetName(), err)
		o.Services[claim.GetName()] = service
	}
	o.Queued, err = c.Queued(ctx, env...)
	o.AddUnknown(v1.Observed_OBSERVED_QUEUE, "", err)
	for _, claim := range c.Spec.Services {
		// A service without a port has no sessions. All its work is in the
		// queue.
		if service := o.Services[claim.GetName()]; o.Queued != nil && service.Sessions == nil && len(claim.GetEndpoints()) == 0 {
			service.Sessions = new(uint32)
			o.Services[claim.GetName()] = service
		}
	}
}

func (c Control) sessions() (sockets.Sessions, error) {
	if c.Spec.KnownSessions != nil {
		if open, known := c.Spec.KnownSessions(); known {
			return open, nil
		}
	}
	var ports []uint32
	for _, s := range c.Spec.Services {
		ports = append(ports, sockets.Ports(s, c.Spec.Services)...)
	}
	return sockets.ReadSessionsAt(ports)
}

// hidden returns an error if a service may have sessions that this host cannot see. listens
// says whether the daemon has any listener on this host.
func (c Control) hidden(open sockets.Sessions, s *v1.ServiceClaim, mode daemon.Mode, listens bool) error {
	// The command `apply` closes listeners, and a daemon has none for a service that it lacks.
	expected := len(c.GetApply()) > 0 || mode == daemon.Absent && listens
	for _, e := range s.GetEndpoints() {
		if !open.Shows(e) && (mode == daemon.Open || !expected && !open.WouldShow(e)) {
			return diagnosis.Errorf("this host shows no listener and no connection at port %d, so the port may be translated; "+
				"fix: run the agent as root, or give daemon %s a command `sessions`", e.GetPort(), c.Spec.Name)
		}
	}
	return nil
}

// Queued runs the command `queue`. It returns nil if there is no such command, or if it
// failed.
func (c Control) Queued(ctx context.Context, env ...string) (*uint32, error) {
	if len(c.GetQueue()) == 0 {
		return nil, nil
	}
	if c.Spec.KnownQueue != nil {
		if messages, known := c.Spec.KnownQueue(); known {
			return &messages, nil
		}
	}
	return c.number(ctx, "queue", c.GetQueue(), env)
}

// number runs the command of a key of the config, and returns the number that it prints.
func (c Control) number(ctx context.Context, key string, argv, env []string) (*uint32, error) {
	fix := fmt.Sprintf("correct the command `%s` of daemon %s, or give the agent the rights for it", key, c.Spec.Name)
	output, err := c.Output(ctx, argv, env...)
	if err != nil {
		return nil, diagnosis.Errorf("%w; fix: %s", err, fix)
	}
	n, err := strconv.ParseUint(LastLine([]byte(output)), 10, 32) // warnings may come first
	if err != nil {
		return nil, diagnosis.Errorf("command %s must print a whole number as its last line: it is %q; fix: %s", argv[0], LastLine([]byte(output)), fix)
	}
	return new(uint32(n)), nil
}

// End runs the command `end_sessions`. It returns errors.ErrUnsupported if there is no such
// command.
func (c Control) End(ctx context.Context, service string, most int, env ...string) error {
	if len(c.GetEndSessions()) == 0 {
		return errors.ErrUnsupported
	}
	return c.Run(ctx, c.GetEndSessions(), append(slices.Clone(env), "ROSTER_SERVICE="+service, "ROSTER_COUNT="+strconv.Itoa(most))...)
}
