// Package v016 has all that only Stalwart 0.16 needs. That series has listeners and roles in a database that
// all nodes share. A variable of each process names its role. The package must not know 0.15. Begin reading
// at Series.Arguments.
//
// The driver creates the missing listeners and roles before a process starts, and changes only those that it
// created. Outbound SMTP is a task of the process's own role, as are indexing and housekeeping. A process
// starts with all tasks, and loses some by a reload. Push follows no reload, so that service has processes
// of its own, without listeners. A process of another driver loses its tasks in the same way; see StartRole.
package v016

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"roster/agent/daemon/procfs"
	"roster/agent/internal/mailserver/stalwart/admin"
	"roster/agent/internal/mailserver/stalwart/hearing"
	"roster/agent/internal/mailserver/stalwart/local"
)

// Series runs and asks a Stalwart 0.16. The driver also calls it for 0.15 to ask for tasks, push and
// repairs, and then finds none.
type Series struct {
	*local.Stalwart
	// Hearing finds and replaces a deaf process.
	Hearing hearing.Part

	processes local.PerProcess[processState]
	marker    markerState
	renewals  renewalWatch
	entry     ownEntry
	push      pushSenders
	lookups   hostLookups

	mu sync.Mutex
	// tested is the process that was last tested for whether it still accepts mail. takesNoMail is the result.
	tested      procfs.ID
	testedAt    time.Time
	takesNoMail bool
}

// New returns the series for a Stalwart.
func New(st *local.Stalwart) *Series {
	return &Series{
		Stalwart: st,
		Hearing:  hearing.Part{Node: st.NodeName(), Times: hearing.UsualTimes},
		entry:    ownEntry{node: st.NodeName(), listsPush: st.Serves(push)},
	}
}

// FactsOf returns the facts of a config, and reports whether it is one of 0.16. Only those are in JSON.
func FactsOf(config []byte) (facts local.Facts, is bool) {
	if !bytes.HasPrefix(bytes.TrimSpace(config), []byte("{")) {
		return facts, false
	}
	inFiles := bytes.Contains(config, []byte(`"RocksDb"`)) || bytes.Contains(config, []byte(`"Sqlite"`))
	facts = local.Facts{AlwaysSends: true, SharedStore: !inFiles, Is016: true}
	var store object
	if json.Unmarshal(config, &store) == nil && store.text("@type") == "RocksDb" {
		facts.RocksDB = store.text("path")
	}
	return facts, true
}

// FilesOfStart returns the config, and the files with secrets that it names.
func (v *Series) FilesOfStart() []string {
	var store object
	text, _ := os.ReadFile(v.Config.GetConfig())
	_ = json.Unmarshal(text, &store) // StartFault reports both errors
	return append([]string{v.Config.GetConfig()}, store.namedFiles()...)
}

// namedFiles returns each filePath in an object, at any depth.
func (o object) namedFiles() (files []string) {
	if file := o.text("filePath"); file != "" {
		files = append(files, file)
	}
	for _, key := range slices.Sorted(maps.Keys(o)) {
		files = append(files, o.inner(key).namedFiles()...)
	}
	return files
}

// Close releases the resources of the series. The senders of push keep running.
func (v *Series) Close() error {
	v.lookups.close()
	v.renewals.close()
	return v.push.close()
}

// processState is what is known about one process.
type processState struct {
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
}

func (v *Series) api(p local.Process) api { return api{v.API(p)} }

func (v *Series) processAPI(p local.Process) processAPI {
	return processAPI{v.api(p), v.processes.Of(p)}
}

// Check reads the list of cluster nodes from the database.
func (v *Series) Check(ctx context.Context, c admin.Client) error { return readStore(ctx, c) }

func readStore(ctx context.Context, c admin.Client) error {
	_, err := api{c}.leases(ctx)
	return err
}

// ClaimNode does nothing, because 0.16 assigns the node ids itself.
func (v *Series) ClaimNode(context.Context, admin.Client) error { return nil }

// Queued returns the number of messages in the store's queue.
func (v *Series) Queued(ctx context.Context, c admin.Client) (uint32, error) {
	a := api{c}
	var answer struct {
		Total uint32 `json:"total"`
	}
	err := a.objects(ctx, "x:QueuedMessage/query", object{"calculateTotal": true, "limit": 1}, &answer)
	return answer.Total, err
}

// RelayPorts returns the ports of the relay hosts.
func (v *Series) RelayPorts(ctx context.Context, c admin.Client) (ports []uint16, err error) {
	a := api{c}
	routes, err := a.list(ctx, "x:MtaRoute")
	for _, r := range routes {
		if port, has := r["port"].(float64); has {
			ports = append(ports, uint16(port))
		}
	}
	return ports, err
}
