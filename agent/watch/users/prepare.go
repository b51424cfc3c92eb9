package users

import (
	"context"
	"errors"

	"roster/agent/mailserver"
	"roster/agent/mailserver/setup"
	"roster/agent/watch"
)

// ErrNotKept means that a host has no daemon that can be in a pool with `users`.
var ErrNotKept = errors.New("the agent's config has no Dovecot with a shared store")

// Preparer is a mail server whose config Roster can change for a pool with `users`.
type Preparer interface {
	// PlanUsers changes nothing, and returns only the steps that are still needed. They need a running agent.
	// It calls askPassword if the server lacks the password with which nodes call each other.
	PlanUsers(ctx context.Context, c Config, askPassword func() (string, error)) ([]setup.Step, error)
}

// Plan returns the steps that prepare a daemon for a pool with `users`.
func Plan(ctx context.Context, d watch.Daemon, askPassword func() (string, error)) ([]setup.Step, error) {
	own, can := mailserver.As[Preparer](d.Server)
	if !can || !d.KeepsUsers {
		return nil, ErrNotKept
	}
	return own.PlanUsers(ctx, placeOf(d), askPassword)
}
