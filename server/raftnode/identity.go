package raftnode

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"

	"roster/fsm"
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
	// NoCertificates means that this member has created its cluster without certificates, on purpose.
	NoCertificates bool
	// Epoch identifies the history that the member's data belongs to. Members of different
	// histories do not talk to each other. Zero: member.json has no epoch, and the epoch in
	// the state applies.
	Epoch uint64
	// Replaces is the id of an old member to remove once this member is a voter.
	Replaces string
	// Refused is the newest epoch that began while this history still had a majority. The
	// member keeps running when it meets a peer of that epoch.
	Refused uint64
	// Removed means that the member was removed from its cluster.
	Removed bool
}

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
	_, timingErr := timingOf(i.Profile, i.RoundTripMS)
	faults = append(faults, checkAddress("raft address", i.RaftAddress), checkAddress("address", i.Address), timingErr)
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

// At returns a copy of i with the addresses in a. Empty addresses are ignored.
func (i Identity) At(a Addresses) Identity {
	i.RaftAddress, i.Address = cmp.Or(a.Raft, i.RaftAddress), cmp.Or(a.API, i.Address)
	return i
}
