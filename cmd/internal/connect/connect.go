// Package connect selects a cluster and connects to it. Flags select one, or a context: a name with addresses
// and certificates, in the file of the user or of the host. The package must not know any command. Begin reading
// at Flags. Only the goroutine that parses the flags may use them; a Link is safe for concurrent use.
package connect

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"roster/client/identity"
	"roster/internal/slice"
)

// DefaultMember is the address that is used if no member is given.
const DefaultMember = "127.0.0.1:7401"

// DefaultTimeout is the default timeout of a call.
const DefaultTimeout = 10 * time.Second

// Flags has the cluster's address, the certificate and the timeout.
type Flags struct {
	// Context is the name of the context that fills in missing flags; see
	// useContext. If it is empty, the current one does.
	Context string
	// Members are the API addresses of one or more members, as host:port.
	Members []string
	// Files name the caller's certificate. Without them, the connection does
	// not use TLS.
	Files identity.Files
	// ClusterID, if set, makes members of other clusters refuse the call.
	ClusterID string
	// Timeout is the timeout of one call. 0 means DefaultTimeout for single
	// calls, and no timeout for commands that watch.
	Timeout time.Duration

	// noContext means that the environment describes the cluster.
	noContext bool
	// only means that the command calls no other member than that of Only.
	only bool
	// serviceLog is set by RunAsService.
	serviceLog *slog.Logger
	known      *knownMembers
	link       *Link
	// guessed means that no flag, variable or context has named a member.
	guessed bool
}

// Guessed reports whether the command has called DefaultMember for lack of another address.
func (f *Flags) Guessed() bool { return f.guessed }

// environment has the variables that replace missing flags.
var environment = []struct{ flag, name string }{
	{"member", "ROSTER_MEMBERS"},
	{"ca", "ROSTER_CA"},
	{"cert", "ROSTER_CERT"},
	{"key", "ROSTER_KEY"},
}

// AddTo adds the flags to a flag set.
func (f *Flags) AddTo(flags *pflag.FlagSet) {
	flags.StringVar(&f.Context, "context", "", "connect to the cluster with this `name` in ~/.config/roster/config.yaml (ROSTER_CONTEXT; default: the current context)")
	flags.StringSliceVarP(&f.Members, "member", "m", nil, "API `address` of a member, as host:port; repeat the flag for more members (ROSTER_MEMBERS; default "+DefaultMember+")")
	flags.StringVar(&f.Files.CA, "ca", "", "CA certificate `file`, to verify members (ROSTER_CA)")
	flags.StringVar(&f.Files.Cert, "cert", "", "`file` with your own certificate (ROSTER_CERT)")
	flags.StringVar(&f.Files.Key, "key", "", "`file` with the private key of your certificate (ROSTER_KEY)")
	flags.StringVar(&f.ClusterID, "cluster-id", "", "connect only to members of the cluster with this `id`")
	flags.DurationVar(&f.Timeout, "timeout", 0, "give up after this `duration` (default: 10s for one request, 10m with --wait, 1h for node drain --wait, no limit for a watch)")
}

// FromEnvironment sets the flags that were not given from environment
// variables. Those that describe a cluster go together: if one of them is set,
// no context is used. With --context, they are ignored.
func (f *Flags) FromEnvironment(flags *pflag.FlagSet) error {
	if f.Context != "" {
		return nil
	}
	f.Context = os.Getenv("ROSTER_CONTEXT")
	for _, e := range environment {
		value := os.Getenv(e.name)
		f.noContext = f.noContext || value != ""
		flag := flags.Lookup(e.flag)
		if value == "" || flag == nil || flag.Changed {
			continue
		}
		if err := flag.Value.Set(value); err != nil {
			return fmt.Errorf("%s=%s: %w", e.name, value, err)
		}
	}
	return nil
}

// Only selects one member and a certificate, whatever the flags and contexts say.
func (f *Flags) Only(member string, files identity.Files) {
	*f = Flags{Members: []string{member}, Files: files, Timeout: f.Timeout, noContext: true, only: true}
}

// Validate returns all mistakes at once. The client checks the addresses.
func (f *Flags) Validate() error {
	var faults []error
	files := map[string]string{"--ca": f.Files.CA, "--cert": f.Files.Cert, "--key": f.Files.Key}
	missing := slice.Filter([]string{"--ca", "--cert", "--key"}, func(name string) bool { return files[name] == "" })
	if len(missing) > 0 && len(missing) < len(files) {
		faults = append(faults, fmt.Errorf("a connection with certificates needs all of --ca, --cert and --key: %s missing", strings.Join(missing, ", ")))
	}
	if f.Timeout < 0 {
		faults = append(faults, errors.New("--timeout is negative"))
	}
	return errors.Join(faults...)
}

// Call returns a context with the timeout of one call.
func (f *Flags) Call(ctx context.Context) (context.Context, context.CancelFunc) {
	return f.Long(ctx, DefaultTimeout)
}

// Long returns a context for a command that waits or watches. Its timeout is
// the flag's, or else bound. If both are 0, there is no timeout.
func (f *Flags) Long(ctx context.Context, bound time.Duration) (context.Context, context.CancelFunc) {
	if f.Timeout > 0 {
		bound = f.Timeout
	}
	if bound == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, bound)
}
