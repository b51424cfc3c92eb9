package client

import (
	"context"
	"slices"
	"strings"
	"time"

	healthv1 "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"

	"roster/proto/pause"
)

// Members are replaced over the years, so a program that runs for long must not depend on the addresses
// that it began with. Each reply names the present members. A client uses them once it has run Watch or
// FollowMembers. Until then it calls only the members of its Config, so a program can still ask one member.

// MembersHeader is the response header with the API addresses of all members, separated by commas. A member
// sends it only while its state is current.
const MembersHeader = "roster-members"

const (
	// followInterval is how often FollowMembers asks. The replacement of a member takes longer.
	followInterval = 2 * time.Second
	// mostMembers is the most that a cluster can have.
	mostMembers = 32
)

// Learned returns the sorted addresses of the members, as the cluster last named them. Before that, it
// returns Config.Learned.
func (c *Client) Learned() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.learned)
}

// FollowMembers makes the client use the cluster's present members too, and asks for them until ctx ends.
// It calls changed with each new result of Learned. Store that for Config.Learned of the next start.
func (c *Client) FollowMembers(ctx context.Context, changed func(members []string)) {
	c.useLearned()
	known := c.config.Learned
	for pause.For(ctx, followInterval) {
		call, cancel := context.WithTimeout(ctx, 2*connectWithin)
		_, _ = healthv1.NewHealthClient(c).Check(call, &healthv1.HealthCheckRequest{}) // only its header counts
		cancel()
		if now := c.Learned(); !slices.Equal(now, known) {
			known = now
			changed(now)
		}
	}
}

// useLearned makes all later calls also try the members that were learned.
func (c *Client) useLearned() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.follows = true
	c.listMembers()
}

// storeMembers stores the members from the header of a reply.
func (c *Client) storeMembers(header metadata.MD) {
	values := header.Get(MembersHeader)
	if len(values) == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if values[0] == c.lastHeader {
		return
	}
	c.lastHeader = values[0]
	if named := c.config.usable(strings.Split(values[0], ",")); len(named) > 0 {
		c.learned = named
		c.listMembers()
	}
}

// usable returns the addresses to which the client may connect, sorted.
func (c Config) usable(addresses []string) []string {
	allowed := slices.DeleteFunc(slices.Clone(addresses), func(address string) bool { return c.checkMember(address) != nil })
	slices.Sort(allowed)
	return slices.Compact(allowed[:min(len(allowed), mostMembers)])
}

// listMembers sets the members that calls try. The configured ones always stay, since a client may reach the
// cluster only through them, as through a tunnel. They come last, since they may all be gone. The next call
// still begins with the same member. The caller holds mu.
func (c *Client) listMembers() {
	if !c.follows {
		return
	}
	addresses := slices.Concat(c.learned, c.config.Members)
	if next := c.members[c.preferred].address; slices.Contains(addresses, next) {
		addresses = slices.Insert(addresses, 0, next)
	}
	c.members, c.preferred = nil, 0
	c.addMembers(addresses)
}

// addMembers appends the addresses that calls do not try yet. The caller holds mu.
func (c *Client) addMembers(addresses []string) {
	for _, address := range addresses {
		if m := c.memberAt(address); !slices.Contains(c.members, m) {
			c.members = append(c.members, m)
		}
	}
}

// memberAt returns the one member for an address. The caller holds mu.
func (c *Client) memberAt(address string) *member {
	if c.byAddress[address] == nil {
		c.byAddress[address] = &member{address: address, client: c, done: c.closed}
	}
	return c.byAddress[address]
}
