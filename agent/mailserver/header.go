package mailserver

import (
	"context"
	"net/netip"
	"os"
	"path/filepath"

	"roster/agent/host/jsonfile"
	"roster/agent/host/procfs"
	"roster/agent/mailserver/setup"
	v1 "roster/proto/roster/v1"
)

// HeaderOpener can open further ports, which take a PROXY header from the balancers.
type HeaderOpener interface {
	// PlanHeader changes nothing. The wish also has the ports that an earlier one has opened.
	PlanHeader(context.Context, HeaderWish) (HeaderChange, error)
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
