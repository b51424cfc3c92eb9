package connect

import (
	"context"
	"log/slog"
	"slices"
	"sync"

	filev1 "roster/proto/roster/file/v1"
)

// knownMembers has the members that the links of a command have learned. It is safe for concurrent use.
type knownMembers struct {
	// under is the context for which they are kept on the disk. If it is nil, they are only in memory.
	under *filev1.Context
	// log gets an error of the disk. It may be nil: the next command tries again.
	log *slog.Logger

	mu      sync.Mutex
	learned []string
	// kept is set once this command has learned them itself.
	kept bool
}

func keptUnder(c *filev1.Context) *knownMembers {
	return &knownMembers{under: c, learned: Learned(c)}
}

func (k *knownMembers) get() []string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.learned
}

func (k *knownMembers) keep(members []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(members) == 0 || k.kept && slices.Equal(members, k.learned) {
		return
	}
	k.learned, k.kept = members, true
	if k.under == nil {
		return
	}
	if err := Learn(k.under, members); err != nil && k.log != nil {
		k.log.Warn("the cluster's members were not saved, so a restart may find none", "error", err)
	}
}

// RunAsService makes a command keep the cluster's members over its restart, also if flags or variables name
// them. Other commands begin with exactly the members that these name. Call it before Open.
func (f *Flags) RunAsService(log *slog.Logger) { f.serviceLog = log }

// knownMembers returns the members that all links of this command share.
func (f *Flags) knownMembers() *knownMembers {
	switch {
	case f.known != nil:
	case f.serviceLog != nil:
		f.known = keptUnder(&filev1.Context{Members: f.Members, Ca: f.Files.CA, Cert: f.Files.Cert})
	default:
		f.known = &knownMembers{}
	}
	return f.known
}

// followMembers learns the members until the returned function is called.
func (l *Link) followMembers() (stop func()) {
	before := l.Learned()
	ctx, cancel := context.WithCancel(context.Background())
	var following sync.WaitGroup
	following.Go(func() { l.FollowMembers(ctx, l.known.keep) })
	return func() {
		cancel()
		following.Wait()
		if now := l.Learned(); !slices.Equal(now, before) {
			l.known.keep(now)
		}
	}
}
