package handover

import (
	"context"
	"io"
	"strings"

	"roster/agent/mailserver/postfix/postconf"
	"roster/agent/watch/queue"
	v1 "roster/proto/roster/v1"
)

// Complete adds to the config of a queue how this Postfix moves it.
func (p Postfix) Complete(c queue.Config) queue.Config {
	c.Leftover = leftover{p}
	if len(c.Move) > 0 {
		return c // the operator's command moves it
	}
	key, err := NewKey()
	if err != nil {
		c.Logger.Error("cannot make a key; the queue cannot move", "error", err)
		return c
	}
	c.Mover = mover{&Entry{Postfix: p, Key: key}}
	return c
}

// Simulate is like Complete, for a simulated Postfix in the daemon's folder.
func Simulate(s Simulation, c queue.Config) queue.Config {
	ask := func(ctx context.Context, argv ...string) (string, error) {
		var output strings.Builder
		err := s.Run(ctx, argv, nil, &output)
		return output.String(), err
	}
	c.List = []string{"postqueue", "-j"}
	c.Stream = func(ctx context.Context, argv []string, read func(io.Reader)) error {
		text, err := ask(ctx, argv...)
		read(strings.NewReader(text))
		return err
	}
	return Postfix{Runner: c.Runner, Conf: postconf.New(c.Runner.Spec.Dir, ask), Simulation: s}.Complete(c)
}

// mover implements queue.Mover.
type mover struct{ entry *Entry }

func (m mover) Open(ctx context.Context, order *v1.QueueMove, target *v1.QueueHandover) (queue.Way, error) {
	return NewSender(ctx, m.entry.Postfix, m.entry.Key, order, target)
}

func (m mover) Settle(ctx context.Context) (map[string]*Stay, error) {
	return m.entry.Postfix.Settle(ctx, nil)
}

func (m mover) Admit(ctx context.Context, sources []*v1.QueueSource) (*v1.QueueHandover, error) {
	port, err := m.entry.Admit(ctx, sources)
	return &v1.QueueHandover{Key: m.entry.Key.Fingerprint, Port: port}, err
}

// Settle implements queue.Way.
func (s *Sender) Settle(ctx context.Context) (map[string]*Stay, error) {
	return s.postfix.Settle(ctx, s)
}
