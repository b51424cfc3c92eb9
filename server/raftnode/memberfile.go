package raftnode

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"roster/proto/atomicfile"
	"roster/proto/enum"
)

// identityFormat is the format of member.json that this program writes.
const identityFormat = 1

// ErrNewerFormat means that a newer version of Roster wrote a file that this one cannot read.
var ErrNewerFormat = errors.New("a newer version of Roster wrote this file")

// identityFile is the content of member.json. A new field belongs here and not in
// checkedFields: then existing files stay valid, and older versions can read new ones.
type identityFile struct {
	checkedFields
	// An operator can delete Certificates from the file to run without certificates.
	Certificates   bool   `json:"certificates,omitempty"`
	NoCertificates bool   `json:"no_certificates,omitempty"`
	Checksum       string `json:"checksum"`
}

// checkedFields are the fields that the checksum covers. They never change. The profile is
// stored as a word.
type checkedFields struct {
	Format      int    `json:"format"`
	ID          string `json:"id"`
	Name        string `json:"name"`
	ClusterID   string `json:"cluster_id"`
	ClusterName string `json:"cluster_name"`
	RaftAddress string `json:"raft_address"`
	Address     string `json:"address"`
	Profile     string `json:"profile"`
	RoundTripMS uint32 `json:"round_trip_ms,omitempty"`
	Epoch       uint64 `json:"epoch,omitempty"`
	Replaces    string `json:"replaces,omitempty"`
	Refused     uint64 `json:"refused_epoch,omitempty"`
	Removed     bool   `json:"removed,omitempty"`
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// sum returns the checksum of the file. A file with a damaged id or epoch may still
// parse, and the member could then not take part in its Raft group.
func (f checkedFields) sum() string {
	text, _ := json.Marshal(struct { // texts and numbers can always be encoded
		checkedFields
		Checksum string `json:"checksum"`
	}{checkedFields: f})
	return fmt.Sprintf("%08x", crc32.Checksum(text, castagnoli))
}

// Load reads the identity of the member in a data directory.
func Load(dir string) (Identity, error) {
	path := filepath.Join(dir, identityName)
	content, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) && everRan(dir) {
		return Identity{}, wrongIdentity(dir, "it is missing, and "+logName+" beside it is the log of a member")
	}
	if errors.Is(err, fs.ErrNotExist) {
		return Identity{}, fmt.Errorf("%s: %w: run `roster init` for the first member of a cluster, `roster join` for a further one", dir, ErrNoMember)
	}
	if err != nil {
		return Identity{}, fmt.Errorf("read member: %w", err)
	}
	var file identityFile
	// Unmarshal reads the format even if other fields have types that it does not expect.
	err = json.Unmarshal(content, &file)
	switch {
	case file.Format > identityFormat:
		return Identity{}, fmt.Errorf("%s: %w: it has format %d, and this version reads format %d; fix: run the version that this member ran before",
			path, ErrNewerFormat, file.Format, identityFormat)
	case err != nil:
		return Identity{}, wrongIdentity(dir, err.Error())
	case file.Checksum != file.sum():
		return Identity{}, wrongIdentity(dir, "its checksum does not fit: the disk damaged it, or somebody changed it")
	}
	profile, err := ParseProfile(file.Profile)
	if err != nil {
		return Identity{}, fmt.Errorf("read %s: %w", path, err)
	}
	identity := Identity{
		ID: file.ID, Name: file.Name, ClusterID: file.ClusterID, ClusterName: file.ClusterName,
		RaftAddress: file.RaftAddress, Address: file.Address, Profile: profile, RoundTripMS: file.RoundTripMS,
		Certificates: file.Certificates, NoCertificates: file.NoCertificates, Epoch: file.Epoch, Replaces: file.Replaces,
		Refused: file.Refused, Removed: file.Removed,
	}
	if err := identity.Validate(); err != nil {
		return Identity{}, fmt.Errorf("read %s: %w", path, err)
	}
	return identity, nil
}

// everRan reports whether a folder has the log of a member that took part in a group.
// If init, join or restore did not finish, the folder has no log, or a log from before
// the first election.
func everRan(dir string) bool {
	path := filepath.Join(dir, logName)
	if _, err := os.Stat(path); err != nil {
		return false
	}
	var term uint64
	err := catchPanic(func() (err error) {
		log, err := raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: &bbolt.Options{ReadOnly: true, Timeout: time.Second}})
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, log.Close()) }()
		term, err = log.GetUint64(keyCurrentTerm)
		if errors.Is(err, raftboltdb.ErrKeyNotFound) {
			return nil
		}
		return err
	})
	return err != nil || term > firstTerm
}

// RememberCertificates records in the data directory that the member runs with
// certificates. The record is permanent.
func (n *Node) RememberCertificates() error {
	return n.updateMemberFile(func(i *Identity) { i.Certificates = true })
}

// updateMemberFile changes the member's file while the member runs.
func (n *Node) updateMemberFile(change func(*Identity)) error {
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

// write replaces member.json as a whole, so that a crash never leaves a partial file.
func (i Identity) write(dir string) error {
	file := identityFile{Certificates: i.Certificates, NoCertificates: i.NoCertificates, checkedFields: checkedFields{
		Format: identityFormat, ID: i.ID, Name: i.Name, ClusterID: i.ClusterID, ClusterName: i.ClusterName,
		RaftAddress: i.RaftAddress, Address: i.Address, Profile: enum.Word(i.Profile), RoundTripMS: i.RoundTripMS,
		Epoch: i.Epoch, Replaces: i.Replaces, Refused: i.Refused, Removed: i.Removed,
	}}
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
	return atomicfile.Write(path, append(content, '\n'), 0o600)
}
