package usergroup

import (
	"context"

	v1 "roster/proto/roster/v1"
)

// Server is a mail server that opens only the users of its own groups, and passes other sessions on.
// After a boot it owns nothing and has no routes. All methods also work while it is stopped.
//
// One goroutine calls Route, Own and Release, about once a second and usually with the same
// arguments. Others call Guard, Review and Answers.
type Server interface {
	// Route replaces the routes. It returns once every new login follows them.
	Route(ctx context.Context, routes Routes) error
	// Own replaces the groups that the server may open, and the names in the test group. It returns once
	// Release would find every process that the old groups have let in.
	Own(ctx context.Context, by v1.Grouping, tests Tests, groups Set) error
	// Release asks the processes of the groups in end to finish, and does not wait for them. It
	// returns the groups that this host may still write to, also with an error. A process of an unknown
	// user counts for all. The test group has the names of the last Own.
	Release(ctx context.Context, by v1.Grouping, end Set) (open Set, err error)
	// Trust lets the hosts at some addresses name the addresses of their clients. It reloads the server only with
	// mayReload, and only if that ends no session. It is called before each Guard.
	Trust(ctx context.Context, peers []string, mayReload bool) error
	// Guard says whether the server follows Route and Own. peers has the addresses of the other hosts.
	// It is called once a second, and repeats its last answer until something has changed.
	Guard(ctx context.Context, peers []string) *v1.UserGuard
	// Review returns what else is wrong with the config. It is called after each Guard.
	Review(ctx context.Context) Review
	// Answers reports whether the server of another host greets this one before ctx ends.
	Answers(ctx context.Context, address string) bool
	// Disconnect ends the sessions that the server has passed to a host that has since lost its power.
	Disconnect(address string) error
}

// Routes says where the sessions of each group go.
type Routes struct {
	By v1.Grouping
	// Tests has the names in the test group. WantsTests is true if it has some, or should get some.
	Tests      Tests
	WantsTests bool
	// To has the address of another host, as in UserReport, or "" for this one. The last is for the test group.
	To [Count + 1]string
	// Wait has the groups that this host is about to own. Their logins wait.
	Wait Set
}
