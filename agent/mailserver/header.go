package mailserver

import (
	"context"
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"roster/agent/host/jsonfile"
	"roster/agent/host/procfs"
	"roster/agent/mailserver/setup"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// HeaderOpener can open further ports, which take a PROXY header from the balancers.
type HeaderOpener interface {
	// PlanHeader changes nothing. The wish also has the ports that an earlier one has opened.
	PlanHeader(context.Context, HeaderWish) (HeaderChange, error)
	// HeaderNow returns what the last plan has left.
	HeaderNow(context.Context) (HeaderState, error)
	// CheckReload returns why the running daemon must not be reloaded without its operator: that would end
	// sessions, or load an edit that may not be finished.
	CheckReload(context.Context) error
}

// HeaderState is the content of the files that a HeaderChange writes.
type HeaderState struct {
	Balancers []netip.Addr
	// Unloaded is true if a running daemon has not read these files.
	Unloaded bool
}

// Admission says whether a daemon is ready for the hosts that have joined as a balancer.
type Admission struct {
	// Balancers are those for which it is ready.
	Balancers []netip.Addr
	// Obstacle says why the agent does not bring the daemon's list up to date, and names the fix. It may be nil.
	Obstacle error
	// TakesHeader is true if balancers may use a port with the header already.
	TakesHeader bool
}

const balancersComment = "# Balancers:"

// BalancersComment returns the line for a config file from which BalancersIn reads some addresses.
func BalancersComment(balancers []netip.Addr) string {
	words := append([]string{balancersComment}, slice.Map(balancers, netip.Addr.String)...)
	return strings.Join(words, " ") + "\n"
}

// BalancersIn returns the addresses in the BalancersComment of a file. A missing file has none.
func BalancersIn(path string) (all []netip.Addr, _ error) {
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	_, rest, _ := strings.Cut(string(text), balancersComment)
	line, _, _ := strings.Cut(rest, "\n")
	for word := range strings.FieldsSeq(line) {
		if ip, err := netip.ParseAddr(word); err == nil {
			all = append(all, ip)
		}
	}
	return all, nil
}

// HeaderWish says which ports should take the header, and from whom.
type HeaderWish struct {
	Ports     []HeaderPort
	Balancers []netip.Addr
}

// HeaderPort is a port with the header. In all other ways, it works like that of an endpoint.
type HeaderPort struct {
	For    *v1.Endpoint
	Number uint32
}

// HeaderPortFor returns the port with the header for a port without it, such as 20025 for 25. Content filters
// often have the ports from 10000 on, and the kernel takes those from 32768 on.
func HeaderPortFor(port uint32) uint32 { return 20000 + port%10000 }

// HeaderChange has the steps that open the ports of a HeaderWish, in their order. Guard and Edits have only
// those that are still needed.
type HeaderChange struct {
	Version v1.ProxyProtocol
	// Guard keeps strangers away from the ports. Edits change the daemon's files.
	Guard, Edits []setup.Step
	Reload       setup.Step
}

// withoutHeaderFile is in a daemon's folder.
const withoutHeaderFile = "without-header.json"

// WithoutHeader returns the process that started before its daemon trusted a proxy, or the zero value. It
// would take a PROXY header for a client's mistake. dir is the daemon's folder.
func WithoutHeader(dir string) (process procfs.ID) {
	_ = jsonfile.Read(filepath.Join(dir, withoutHeaderFile), &process) // it was written whole
	return process
}

// SaveWithoutHeader saves the answer of WithoutHeader.
func SaveWithoutHeader(dir string, process procfs.ID) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return jsonfile.Write(filepath.Join(dir, withoutHeaderFile), process)
}
