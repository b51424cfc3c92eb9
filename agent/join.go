package agent

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"roster/agent/config"
	"roster/agent/link"
	"roster/agent/link/setfile"
	"roster/client"
	"roster/client/identity"
	v1 "roster/proto/roster/v1"
)

// Place is a node's id and the data folder of its agent.
type Place struct{ Node, Dir string }

// ReadPlace reads the node id and the data folder from a config file. The rest of the
// file may be incomplete.
func ReadPlace(path string) (Place, error) {
	node, dir, err := config.ReadPlace(path)
	return Place{Node: node, Dir: dir}, err
}

// Check returns an error if Store could not write to the data folder. It also returns the
// id of the cluster that the folder belongs to, or "". It changes nothing.
func (p Place) Check() (clusterID string, err error) {
	if err := identity.In(p.Dir).CheckReplace(); err != nil {
		return "", err
	}
	m, err := setfile.Read(filepath.Join(p.Dir, setfile.Name))
	if err != nil && !errors.Is(err, setfile.ErrDamaged) {
		return "", err
	}
	return m.Welcome.GetClusterId(), nil
}

// Store writes the certificate and the members' addresses to the data folder. If the
// agent has joined before, Store keeps its cached set.
func (p Place) Store(joined *client.Joined) error {
	if err := os.MkdirAll(p.Dir, 0o755); err != nil {
		return fmt.Errorf("make data folder: %w", err)
	}
	path := filepath.Join(p.Dir, setfile.Name)
	m, err := setfile.Read(path)
	if err != nil && !errors.Is(err, setfile.ErrDamaged) {
		return err
	}
	if id := m.Welcome.GetClusterId(); id != "" && id != joined.GetClusterId() {
		return fmt.Errorf("%w: the data folder %s belongs to %s (%s)\n  fix: name another folder in `dir`, or move this one away", link.ErrOtherCluster, p.Dir, m.Welcome.GetCluster(), id)
	}
	m.Welcome = &v1.Welcome{ClusterId: joined.GetClusterId(), Cluster: joined.GetCluster(), Epoch: m.Welcome.GetEpoch(), HeartbeatInterval: m.Welcome.GetHeartbeatInterval(), Members: joined.GetMembers()}
	if err := joined.Store(p.Dir); err != nil {
		return err
	}
	if err := setfile.Write(path, m); err != nil {
		return err
	}
	return identity.KeepOwner(p.Dir, path)
}
