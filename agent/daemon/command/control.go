package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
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
// an observation. A number that cannot be determined stays nil, and Detail has
// the reason.
func (c Control) Count(ctx context.Context, o *daemon.Observation, env ...string) {
	var faults []error
	count := func(what string, n *uint32, err error) *uint32 {
		if err != nil {
			faults = append(faults, fmt.Errorf("count %s: %w", what, err))
		}
		return n
	}
	open, err := sockets.At(sockets.Established, c.Spec.Endpoints(nil))
	count("connections", nil, err)
	for _, claim := range c.Spec.Services {
		service := o.Services[claim.GetName()]
		if len(c.GetSessions()) > 0 {
			n, err := c.number(ctx, c.GetSessions(), append(slices.Clone(env), "ROSTER_SERVICE="+claim.GetName()))
			service.Sessions = count("sessions of "+claim.GetName(), n, err)
		} else if err == nil && len(claim.GetEndpoints()) > 0 {
			service.Sessions = new(uint32(len(sockets.Among(open, claim.GetEndpoints())))) //nolint:gosec // bounded by open files
		}
		o.Services[claim.GetName()] = service
	}
	n, err := c.Queued(ctx, env...)
	o.Queued = count("queued messages", n, err)
	for _, claim := range c.Spec.Services {
		// A service without a port has no sessions. All its work is in the
		// queue.
		if service := o.Services[claim.GetName()]; o.Queued != nil && service.Sessions == nil && len(claim.GetEndpoints()) == 0 {
			service.Sessions = new(uint32)
			o.Services[claim.GetName()] = service
		}
	}
	if err := errors.Join(faults...); err != nil && o.Detail == "" {
		o.Detail = strings.ReplaceAll(err.Error(), "\n", "; ")
	}
}

// Queued runs the command `queue`. It returns nil if there is no such command, or if it
// failed.
func (c Control) Queued(ctx context.Context, env ...string) (*uint32, error) {
	if len(c.GetQueue()) == 0 {
		return nil, nil
	}
	return c.number(ctx, c.GetQueue(), env)
}

func (c Control) number(ctx context.Context, argv, env []string) (*uint32, error) {
	output, err := c.Output(ctx, argv, env...)
	if err != nil {
		return nil, err
	}
	n, err := strconv.ParseUint(LastLine([]byte(output)), 10, 32) // warnings may come first
	if err != nil {
		return nil, fmt.Errorf("command %s must print a whole number as its last line: it is %q", argv[0], LastLine([]byte(output)))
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
