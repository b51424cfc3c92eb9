package users

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"roster/agent/host/jsonfile"
	"roster/internal/users/usergroup"
)

// Stored is what another process can know about a keeper.
type Stored struct {
	// Others are the other nodes whose agents were last heard. Addresses are those of all hosts of the store.
	Others, Addresses []string
	// Unconfirmed is true if the groups are on, and the host has had no table since its boot.
	Unconfirmed bool
}

// ReadStored returns what the keeper with a config has stored.
func ReadStored(cfg Config) Stored {
	s := load(cfg)
	hidden := errors.Is(jsonfile.Read(filepath.Join(cfg.RunDir, stateFile), new(state)), fs.ErrPermission)
	stored := Stored{
		Addresses:   addressesAfter(s.Addresses, s.Newest),
		Unconfirmed: usergroup.On(s.Grouping) && !s.Confirmed && !hidden,
	}
	for _, h := range s.Newest.GetHosts() {
		if h.GetNode() != cfg.Node && !h.GetSilent() {
			stored.Others = append(stored.Others, h.GetNode())
		}
	}
	slices.Sort(stored.Others)
	return stored
}
