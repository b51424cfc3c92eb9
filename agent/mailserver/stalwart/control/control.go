// Package control runs and asks a Stalwart through its settings. Listeners and roles are in a database that
// all nodes share, and a variable of each process names its role. The package must not know the order of
// the driver's steps. Begin reading at Control.Arguments.
//
// The driver creates the missing listeners and roles before a process starts, and changes only those that it
// created. Outbound SMTP and housekeeping are tasks of the process's own role. A process starts with them, and
// loses them by a reload. A task that follows no reload has processes of its own instead; see extra.
// A process of another driver loses its tasks by a reload too; see StartRole.
package control

import (
	"context"
	"encoding/json"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
)

// Control runs and asks the Stalwart of one daemon.
type Control struct {
	*local.Stalwart

	processes local.PerProcess[processState]
	renewals  occasional[error]
	verified  occasional[verification]
	overdue   occasional[error]
	backlog   backlog
	entry     ownEntry
	extras    []extra
	lookups   occasional[error]

	certificate defaultCertificate
	// shardTotal is the number of shards for push in Stalwart's settings when they were last read, or 0.
	shardTotal atomic.Uint32
	// inheritsRecovery is as in LoginFile.
	inheritsRecovery atomic.Bool

	// NeedsReload is true from a change of the settings for the callers until a reload has published it.
	NeedsReload atomic.Bool
}

// New returns the control of a Stalwart.
func New(st *local.Stalwart) *Control {
	return &Control{Stalwart: st, entry: ownEntry{node: st.NodeName(), listsPush: st.Serves(push)}}
}

// FilesOfStart returns the config, and the files with secrets that it names.
func (ctl *Control) FilesOfStart() []string {
	var store object
	text, _ := os.ReadFile(ctl.Config.GetConfig())
	_ = json.Unmarshal(text, &store) // StartFault reports both errors
	return append([]string{ctl.Config.GetConfig()}, namedFiles(store)...)
}

// namedFiles returns each filePath in an object, at any depth.
func namedFiles(o object) (files []string) {
	if file := o.Text("filePath"); file != "" {
		files = append(files, file)
	}
	for _, key := range slices.Sorted(maps.Keys(o)) {
		files = append(files, namedFiles(o.Inner(key))...)
	}
	return files
}

// Close releases the resources of the control. All processes keep running.
func (ctl *Control) Close() error {
	ctl.lookups.close()
	ctl.renewals.close()
	ctl.verified.close()
	ctl.overdue.close()
	ctl.certificate.isMissing.close()
	return ctl.closeExtras()
}

type object = registry.Object

// api adds the calls of this package to a client.
type api struct{ registry.Client }

func (ctl *Control) api(p local.Process) api { return api{ctl.API(p)} }

// processState is what is known about one process.
type processState struct {
	identity      atomic.Pointer[identity]
	trustsProxies atomic.Pointer[bool]
	tasks         taskState

	mu        sync.Mutex
	lease     leaseWatch
	leaseRisk error
	// listenerFault is why the listeners that were read last prevent a start.
	listenerFault error
}

// processAPI is the API of a process that serves, with what is known about that process.
type processAPI struct {
	api
	*processState
	// series is empty if it is unknown. All but 0.16 are then treated like the newest.
	series local.Series
}

func (ctl *Control) processAPI(ctx context.Context, p local.Process) processAPI {
	series, _ := ctl.Series(ctx, p) // the next call of the API fails in the same way
	return processAPI{ctl.api(p), ctl.processes.Of(p), series}
}

// RelayPorts returns the ports of the relay hosts to which Stalwart sends mail.
func RelayPorts(ctx context.Context, c registry.Client) (ports []uint16, err error) {
	routes, err := c.List(ctx, registry.Route)
	for _, r := range routes {
		if port := r.Number("port"); port != 0 {
			ports = append(ports, uint16(port))
		}
	}
	return ports, err
}
