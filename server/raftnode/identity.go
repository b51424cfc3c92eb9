package raftnode

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"path/filepath"

	"github.com/google/renameio/v2"

	"roster/fsm"
	"roster/proto/enum"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// Identity describes a member and its cluster. Init, PrepareJoin or Restore stores it
// in member.json. Node and Recovery change some of its values later.
type Identity struct {
	// ID is random and never changes.
	ID string
	// Name is the name that operators see.
	Name string
	// ClusterID is random, and the same on all members. Init creates it.
	ClusterID   string
	ClusterName string
	// RaftAddress is the host:port at which other members reach this one.
	RaftAddress string
	// Address is the host:port at which agents and clients reach this member.
	Address string
	// Profile determines the timeouts of the group.
	Profile v1.TimingProfile
	// RoundTripMS is the longest round trip between members, in milliseconds. Only the
	// wan profile uses it.
	RoundTripMS uint32
	// Certificates means that the member has run with certificates. It must not run
	// without them.
	Certificates bool
	// Epoch is the epoch of the history that the member's data belongs to. Members of
	// different histories do not talk to each other. Zero: the file was written before
	// it had epochs. Then the epoch in the state counts.
	Epoch uint64
	// Replaces is the id of the member that is removed after this one got a vote.
	Replaces string
	// Refused is the newest epoch that began while this history still had a majority. The
	// member does not follow it.
	Refused uint64
	// Removed means that the member was removed from its cluster.
	Removed bool
}

// identityFile is the content of member.json. The profile is stored as a word.
type identityFile struct {
	Format      int    `json:"format"`
	ID          string `json:"id"`
	Name        string `json:"name"`
	ClusterID   string `json:"cluster_id"`
	ClusterName string `json:"cluster_name"`
	RaftAddress string `json:"raft_address"`
	Address     string `json:"address"`
	Profile     string `json:"profile"`
	RoundTripMS uint32 `json:"round_trip_ms,omitempty"`
	// An operator deletes this to run the cluster without certificates on purpose.
	Certificates bool   `json:"certificates,omitempty"`
	Epoch        uint64 `json:"epoch,omitempty"`
	Replaces     string `json:"replaces,omitempty"`
	Refused      uint64 `json:"refused_epoch,omitempty"`
	Removed      bool   `json:"removed,omitempty"`
	// Checksum covers all other fields except Certificates.
	Checksum string `json:"checksum"`
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// sum returns the checksum of the file. Another id or epoch would be valid text, but the
// member could then not take part in its group.
func (f identityFile) sum() string {
	f.Certificates, f.Checksum = false, ""
	text, _ := json.Marshal(f) // texts and numbers can always be encoded
	return fmt.Sprintf("%08x", crc32.Checksum(text, castagnoli))
}

// identityFormat is the format of member.json that this program writes.
const identityFormat = 1

// NewMemberID makes a random member id.
func NewMemberID() string {
	var b [8]byte
	_, _ = rand.Read(b[:]) // it never returns an error
	return hex.EncodeToString(b[:])
}

// Validate reports everything that is wrong with an identity.
func (i Identity) Validate() error {
	var faults []error
	for _, field := range []struct{ name, value string }{
		{"member id", i.ID}, {"member name", i.Name},
		{"cluster id", i.ClusterID}, {"cluster name", i.ClusterName},
	} {
		if field.value == "" {
			faults = append(faults, fmt.Errorf("%s is empty", field.name))
		}
	}
	faults = append(faults,
		checkAddress("raft address", i.RaftAddress), checkAddress("address", i.Address))
	if _, err := timingOf(i.Profile, i.RoundTripMS); err != nil {
		faults = append(faults, err)
	}
	return errors.Join(faults...)
}

// checkAddress returns an error if others cannot dial an address.
func checkAddress(what, address string) error {
	if err := hostport.Check(address); err != nil {
		return fmt.Errorf("%s %w", what, err)
	}
	return nil
}

// record returns the member's record for the state.
func (i Identity) record(version string) *v1.Member {
	return &v1.Member{
		Id: i.ID, Name: i.Name, RaftAddress: i.RaftAddress, Address: i.Address,
		MaxSchema: fsm.Schema, Version: version,
	}
}

// write replaces member.json as a whole, so that a crash never leaves a partial file.
func (i Identity) write(dir string) error {
	file := identityFile{
		Format: identityFormat, ID: i.ID, Name: i.Name, ClusterID: i.ClusterID, ClusterName: i.ClusterName,
		RaftAddress: i.RaftAddress, Address: i.Address, Profile: enum.Word(i.Profile), RoundTripMS: i.RoundTripMS,
		Certificates: i.Certificates, Epoch: i.Epoch, Replaces: i.Replaces,
		Refused: i.Refused, Removed: i.Removed,
	}
	file.Checksum = file.sum()
	if err := writeJSON(filepath.Join(dir, identityName), file); err != nil {
		return fmt.Errorf("write member: %w", err)
	}
	return syncDir(dir)
}

// writeJSON replaces a file atomically.
func writeJSON(path string, value any) error {
	content, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return renameio.WriteFile(path, append(content, '\n'), 0o600)
}

// amend changes the member's file while the member runs.
func (n *Node) amend(change func(*Identity)) error {
	n.identityFile.Lock()
	defer n.identityFile.Unlock()
	kept, err := Load(n.cfg.Dir)
	if err != nil {
		return err
	}
	before := kept
	if change(&kept); kept == before {
		return nil
	}
	return kept.write(n.cfg.Dir)
}
