package raftnode

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	v1 "roster/proto/roster/v1"
)

// Addresses are the host:port addresses at which others reach a member.
type Addresses struct {
	// Other members dial Raft. Agents, clients and other members dial API.
	Raft, API string
}

// Addresses returns this member's own addresses.
func (n *Node) Addresses() Addresses { return *n.addresses.Load() }

// SetAddresses changes this member's addresses, first on disk and then in memory. The
// caller must announce the new addresses to the cluster.
func (n *Node) SetAddresses(a Addresses) error {
	if err := errors.Join(checkAddress("raft address", a.Raft), checkAddress("address", a.API)); err != nil {
		return err
	}
	if err := n.updateMemberFile(func(kept *Identity) { kept.RaftAddress, kept.Address = a.Raft, a.API }); err != nil {
		return err
	}
	n.addresses.Store(&a)
	return nil
}

// RaftListenAddress returns the address on which this member listens for other members.
// It is empty if Config.Memory replaces the network.
func (n *Node) RaftListenAddress() string {
	if n.listener == nil {
		return ""
	}
	return n.listener.Addr().String()
}

// RunID returns the random id of this process.
func (n *Node) RunID() string { return n.run }

// StorePeers writes the API addresses of the other members to disk. A member that
// restarts at a new address needs them to announce itself: the leader cannot find it,
// and its state may have no member records until the leader connects.
func (n *Node) StorePeers(peers map[string]string) error {
	return wrap("write peers", writeJSON(filepath.Join(n.cfg.Dir, peersName), peers))
}

// StoredPeers returns the addresses that StorePeers stored, by member id.
func (n *Node) StoredPeers() (map[string]string, error) { return ReadPeers(n.cfg.Dir) }

// ReadPeers is StoredPeers for a data folder, which may be in use.
func ReadPeers(dir string) (map[string]string, error) {
	content, err := os.ReadFile(filepath.Join(dir, peersName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read peers: %w", err)
	}
	var peers map[string]string
	if err := json.Unmarshal(content, &peers); err != nil {
		return nil, fmt.Errorf("read %s: %w", peersName, err)
	}
	return peers, nil
}

// raftAddress returns the newest known address of a member, or else the one in raft's
// configuration.
func (n *Node) raftAddress(id string) (address string, ok bool) {
	if n.cfg.ResolvePeer != nil {
		if address := n.cfg.ResolvePeer(id); address != "" {
			return address, true
		}
	}
	server, ok := n.server(id)
	return server.Address, ok
}

// Self returns the record that this member should have in the state.
func (n *Node) Self() *v1.Member {
	self := n.cfg.Identity.At(n.Addresses()).record(n.cfg.Version)
	self.MaxSchema = n.cfg.MaxSchema
	return self
}
