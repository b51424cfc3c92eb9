package mailserver

import (
	"context"

	"roster/agent/mailserver/discover"
	"roster/internal/users/usergroup"
	filev1 "roster/proto/roster/file/v1"
)

// Discoverer describes a process for `roster agent discover`. Its Daemon is zero.
type Discoverer = discover.Kind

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

// Deliverer is an MTA that can tell whether it puts mail into mailboxes of its own host.
type Deliverer interface {
	// DeliversOnHost reports true if the settings do not rule that out.
	DeliversOnHost(context.Context) bool
}

// StoreFinder knows where its mailboxes are.
type StoreFinder interface {
	// NotLocal returns why `storage: local` is wrong for it, with the fix. It returns nil if nothing shows that.
	NotLocal(context.Context) error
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

// QuickCounter can tell what its command `queue` would print, without starting a process.
type QuickCounter interface {
	// QuickCount is for one goroutine. If known is false, the command must run.
	QuickCount(context.Context) (messages uint32, known bool)
}

// Caller is an MTA that may reach the keeper of users in other ways than by LMTP.
type Caller interface {
	Calls(context.Context) (usergroup.Calls, error)
}
