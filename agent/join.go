package agent

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"roster/client"
	"roster/client/identity"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Place is a node's id and the data folder of its agent.
type Place struct{ Node, Dir string }

// ReadPlace reads the node id and the data folder from a config file. The rest of the
// file may be incomplete.
func ReadPlace(path string) (Place, error) {
	src, err := readConfig(path)
	if err != nil {
		return Place{}, err
	}
	raw := &filev1.AgentConfig{}
	if err := configFile.Read(path, src, raw).Check(nil); err != nil {
		return Place{}, err
	}
	place := configOf(raw, filepath.Dir(path))
	if place.Node == "" || place.Dir == "" {
		return Place{}, fmt.Errorf("%s: an agent that joins has an id and a data folder\n  fix: add `node: mail-1` and `dir: /var/lib/roster/agent`", path)
	}
	return Place{Node: place.Node, Dir: place.Dir}, nil
}

// Check returns an error if Store could not write to the data folder. It also returns the
// id of the cluster that the folder belongs to, or "". It changes nothing.
func (p Place) Check() (clusterID string, err error) {
	if err := identity.In(p.Dir).CheckReplace(); err != nil {
		return "", err
	}
	m, err := readCache(filepath.Join(p.Dir, cacheFile))
	if err != nil && !errors.Is(err, errCacheDamaged) {
		return "", err
	}
	return m.welcome.GetClusterId(), nil
}

// Store writes the certificate and the members' addresses to the data folder. If the
// agent has joined before, Store keeps its cached set.
func (p Place) Store(joined *client.Joined) error {
	if err := os.MkdirAll(p.Dir, 0o755); err != nil {
		return fmt.Errorf("make data folder: %w", err)
	}
	path := filepath.Join(p.Dir, cacheFile)
	m, err := readCache(path)
	if err != nil && !errors.Is(err, errCacheDamaged) {
		return err
	}
	if id := m.welcome.GetClusterId(); id != "" && id != joined.GetClusterId() {
		return fmt.Errorf("%w: the data folder %s belongs to %s (%s)\n  fix: name another folder in `dir`, or move this one away", errOtherCluster, p.Dir, m.welcome.GetCluster(), id)
	}
	m.welcome = &v1.Welcome{ClusterId: joined.GetClusterId(), Cluster: joined.GetCluster(), Epoch: m.welcome.GetEpoch(), HeartbeatInterval: m.welcome.GetHeartbeatInterval(), Members: joined.GetMembers()}
	if err := joined.Store(p.Dir); err != nil {
		return err
	}
	if err := writeCache(path, m); err != nil {
		return err
	}
	return identity.KeepOwner(p.Dir, path)
}
