package dns

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"time"

	"roster/fsm"
	"roster/internal/zone"
	"roster/proto/atomicfile"
	"roster/proto/pause"
	"roster/server/traffic/backends"
)

// buildPause is the shortest time between two zones.
const buildPause = 100 * time.Millisecond

// edition is a zone and the state that it is from.
//
// A member that starts has only its last snapshot until it finds a leader. So it stores each
// edition, and answers from the stored one until its state is newer. Otherwise its serial would go
// back, and it would send clients to nodes that stopped long ago.
type edition struct {
	Epoch   uint64 `json:"epoch"`
	Version uint64 `json:"version"`
	// Zone is nil if the topology has no `dns`.
	Zone *zone.Zone `json:"zone"`
}

func (e edition) olderThan(state *fsm.State) bool {
	epoch := state.Cluster().GetEpoch()
	return e.Epoch < epoch || e.Epoch == epoch && e.Version < state.ZoneVersion()
}

// follow prepares the zone of each new state, until ctx ends.
func (s *Server) follow(ctx context.Context) {
	var source backends.Source
	for state := range s.machine.States(ctx) {
		if !s.current.Load().olderThan(state) {
			continue
		}
		began := time.Now()
		next := edition{state.Cluster().GetEpoch(), state.ZoneVersion(), zone.Build(source.Answer(state))}
		built := time.Since(began)
		s.publish(next)
		// With thousands of nodes, building takes at most a fifth of one core.
		pause.For(ctx, max(buildPause, 4*built))
	}
}

// publish stores an edition, and answers from it.
func (s *Server) publish(e edition) {
	text, err := json.Marshal(e)
	if err == nil {
		err = atomicfile.Write(s.file, text, 0o600)
	}
	if err != nil && s.warnings.Allow("store", time.Now()) {
		s.log.Warn("the DNS zone was not stored; after a restart, this member answers from an older one until it finds a leader", "error", err)
	}
	close(s.current.Swap(prepare(e)).replaced)
}

func storedFile(dir string) string { return filepath.Join(dir, "zone.json") }

// load returns the stored edition, or an empty one.
func (s *Server) load() (e edition) {
	text, err := os.ReadFile(s.file)
	if err == nil {
		err = json.Unmarshal(text, &e)
	}
	if err == nil && e.Zone != nil && len(e.Zone.NameServers) == 0 {
		err = errors.New("it has no name server")
	}
	if err == nil {
		return e
	}
	if !errors.Is(err, os.ErrNotExist) {
		s.log.Warn("the stored DNS zone cannot be read; the member builds it again", "file", s.file, "error", err)
	}
	return edition{}
}
