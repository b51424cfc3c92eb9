package client

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
)

// ErrClosed means that the client was closed.
var ErrClosed = errors.New("client is closed")

// Client is a connection to a cluster. It uses any member that answers.
type Client struct {
	config Config
	log    *slog.Logger
	clock  clusterClock
	ids    idGenerator

	mu      sync.Mutex
	closed  bool
	members []*member
	// preferred is the index of the member that a call tries first.
	preferred int
	// byAddress has these members, and those that only On uses.
	byAddress map[string]*member
	// learned has the members that the cluster has named, and lastHeader the header that did so.
	// follows means that calls try them too. See members.go.
	learned    []string
	lastHeader string
	follows    bool
	// clusterName is the name of the cluster that answered last.
	clusterName string
}

var _ grpc.ClientConnInterface = (*Client)(nil)

// New checks the configuration. It opens no connection.
func New(config Config) (*Client, error) {
	if err := config.Validate(); err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	c := &Client{config: config, log: cmp.Or(config.Logger, slog.New(slog.DiscardHandler)), byAddress: map[string]*member{}}
	c.addMembers(config.Members)
	// Many clients start together with a cluster. They begin with random members, so that
	// no member gets all of them.
	c.preferred = rand.IntN(len(c.members))
	if c.learned = config.usable(config.Learned); len(c.learned) > 0 {
		c.useLearned()
	}
	return c, nil
}

// ClusterName returns the name of the cluster, or "" before the first reply.
func (c *Client) ClusterName() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.clusterName
}

// RequestID returns a new request id for one write. It is a UUIDv7. Its time comes from
// the newest reply of the cluster, so that ids from different machines have the right
// order. Before the first reply, it is this machine's time. Each id of a client is
// greater than the one before. If you repeat a write, keep its id. If you change it,
// use a new id.
func (c *Client) RequestID() string {
	return c.ids.next(c.clock.now(time.Now()))
}

// Close closes all connections, and ends the calls in progress. It may be called twice.
func (c *Client) Close() error {
	c.mu.Lock()
	c.closed = true
	members := slices.Collect(maps.Values(c.byAddress))
	c.mu.Unlock()
	var errs []error
	for _, m := range members {
		errs = append(errs, m.close())
	}
	return errors.Join(errs...)
}

// round returns the members in the order in which a call tries them.
func (c *Client) round() ([]*member, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, ErrClosed
	}
	return slices.Concat(c.members[c.preferred:], c.members[:c.preferred]), nil
}

// prefer makes the next call begin with a member, because it has answered.
func (c *Client) prefer(m *member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.Index(c.members, m); i >= 0 {
		c.preferred = i
	}
}

// avoid makes the next call begin with another member, if it would begin with this one.
func (c *Client) avoid(m *member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.members[c.preferred] == m {
		c.preferred = (c.preferred + 1) % len(c.members)
	}
}
