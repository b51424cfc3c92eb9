// Package groups keeps each user of a stock Dovecot 2.3 or 2.4 on one node. It implements
// [usergroup.Server] with three files. The operator includes the first in Dovecot's config. It adds
// passdbs that look the user's group up in the file "routes", and userdbs that refuse the user
// unless the group is in the file "owned".
//
// The package reloads Dovecot only in [Server.Trust], and never edits the operator's files. It must not know how
// owners are chosen. Begin reading at [Server.Route], [Server.Release] and [Server.Guard]. Linux only.
package groups

import (
	"context"
	"sync/atomic"
	"time"

	"roster/agent/daemon/command"
	"roster/agent/mailserver/dovecot/authsocket"
	"roster/agent/mailserver/dovecot/doveconf"
	"roster/internal/users/usergroup"
	filev1 "roster/proto/roster/file/v1"
)

// askWithin limits a question to a running Dovecot.
const askWithin = 2 * time.Second

// Config describes one Dovecot.
type Config struct {
	Daemon *filev1.DaemonConfig
	Runner command.Runner
	Conf   *doveconf.Reader
	// Calls returns what each MTA of the host calls. It may be nil.
	Calls func(context.Context) []usergroup.Calls
	// Include is the path of Roster's part of Dovecot's config.
	Include string
	// Dir is the folder for the routes and the owned groups. It must be on tmpfs. The server
	// lets all users enter it and its parent.
	Dir string
	// Address is the first of the six ports for other nodes, as IP:port.
	Address string
	// ReadOnly makes the server write no file and signal no process.
	ReadOnly bool
}

// Server is the Dovecot of this host.
type Server struct {
	cfg     Config
	auth    *authsocket.Client
	finder  finder
	guard   guard
	files   files
	release release
	// reloadedFor is the version of the peers' file for which Trust has last tried a reload.
	reloadedFor string
	// listsDeliveries is true if `doveadm who` is known to list LMTP.
	listsDeliveries atomic.Bool
	// renames is true if a userdb may change a name, so that the name alone does not show its group.
	renames atomic.Bool
	// wantsTests is Routes.WantsTests of the last routes.
	wantsTests atomic.Bool
}

var _ usergroup.Server = (*Server)(nil)

// New returns a server. It reads and writes nothing.
func New(cfg Config) *Server {
	cfg.Runner.Within = 10 * time.Second
	cfg.Runner.Spec.Dir = "/" // the daemon's folder may not exist yet
	if cfg.Calls == nil {
		cfg.Calls = func(context.Context) []usergroup.Calls { return nil }
	}
	return &Server{cfg: cfg, auth: authsocket.New(), release: release{finishWithin: 20 * time.Second, goodbyeWithin: 4 * time.Second}}
}
