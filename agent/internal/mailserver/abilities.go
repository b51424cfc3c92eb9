package mailserver

import (
	"context"

	"roster/agent/internal/mailserver/discover"
	"roster/agent/internal/watch/mailcert"
	"roster/agent/internal/watch/queue"
	"roster/agent/internal/watch/sender"
	"roster/agent/internal/watch/users"
	"roster/agent/internal/watch/versions"
	"roster/internal/users/usergroup"
	filev1 "roster/proto/roster/file/v1"
)

// The packages that use these interfaces define them.
type (
	// Discoverer describes a process for `roster agent discover`. Its Daemon is zero.
	Discoverer = discover.Kind
	// CertificateSource names the files of its certificates.
	CertificateSource = mailcert.Source
	// Reloader loads them again.
	Reloader = mailcert.Reloader
	// ReloadGuard knows whether a reload ends sessions.
	ReloadGuard = mailcert.ReloadGuard
	// Sender says how it appears to receivers.
	Sender = sender.Teller
	// Resolver replaces the DNS in which receivers look it up.
	Resolver = sender.Resolver
	// ReloadClock knows when it last read its config.
	ReloadClock = versions.ReloadClock
)

// Completer has settings that depend on the instance.
type Completer interface {
	// CompletePreset changes Daemon.Config, which has the preset already. own has only what the operator wrote.
	CompletePreset(own *filev1.DaemonConfig)
}

// Dependent may need other daemons of its host.
type Dependent interface {
	// Needs gets the name of the other's home. If the settings cannot be read, it assumes a usual need.
	Needs(_ context.Context, home string, other Server) bool
}

// SecretHolder has passwords in its settings, or in the files that they name.
type SecretHolder interface {
	// Secrets is called before each new text leaves the agent, so it must not start a process each time.
	Secrets(context.Context) []string
}

// SocketOwner offers Unix sockets to other daemons.
type SocketOwner interface {
	ListensIn(_ context.Context, folder string) bool
}

// QueueKeeper can move its queue without a command of the operator.
type QueueKeeper interface {
	// Queue adds what the server knows to the agent's part of the config.
	Queue(queue.Config) queue.Config
}

// QuickCounter can tell what its command `queue` would print, without starting a process.
type QuickCounter interface {
	// QuickCount is for one goroutine. If known is false, the command must run.
	QuickCount(context.Context) (messages uint32, known bool)
}

// UserKeeper can keep each user on one node.
type UserKeeper interface {
	// Users is like QueueKeeper.Queue. The result has no Server if this daemon keeps no users.
	Users(users.Config) users.Config
}

// UserInspector adds its guard to the findings of `roster agent check`. It writes nothing.
type UserInspector interface {
	InspectUsers(context.Context, users.Config, *filev1.DaemonCheck)
}

// Caller is an MTA that may reach a UserKeeper in other ways than by LMTP.
type Caller interface {
	Calls(context.Context) (usergroup.Calls, error)
}
