package users

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"roster/agent/host/jsonfile"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// stateFile is in the folder that a boot empties, and memoryFile in the data folder.
const (
	stateFile  = "state.json"
	memoryFile = "users.json"
)

// withTests ends the boot id in a state with a test group. The agent of 0.5.0 would follow the stored table, and
// open the test accounts with the other users of their groups. With this id, it starts as after a boot.
const withTests = "+tests"

// memory outlasts a boot. A restored cluster must learn its grouping and its peers.
type memory struct {
	Grouping v1.Grouping
	Peers    []string
	// Addresses are those of the hosts in the newest table, also with the groups off.
	Addresses []string `json:",omitempty"`
	// HadGuard is true once the guard was proven. Such a server needs its files also with the groups off.
	HadGuard bool
}

// state outlasts the agent's process, but not a boot.
type state struct {
	memory
	BootID, Ticket string
	// Newest is the newest table. Table is the newest one with owners.
	Newest, Table *v1.UserTable
	// Epoch and Version are those of the last table that is wholly in force.
	Epoch, Version uint64
	Confirmed      bool
	Owned, Open    usergroup.Set
	// Tests has the names in the test group of those two sets.
	Tests usergroup.Tests `json:",omitempty"`
	Guard *v1.UserGuard
	// Leaves is true once the host has begun to give its groups up. The next process gets a new ticket, as after a boot.
	Leaves bool `json:",omitempty"`

	// saved has the content of each file.
	saved map[string]string
}

// load returns the stored state. Without one, any user may have a process here.
func load(cfg Config) (s state) {
	if err := jsonfile.Read(filepath.Join(cfg.RunDir, stateFile), &s); err != nil || s.Ticket == "" || strings.TrimSuffix(s.BootID, withTests) != cfg.BootID || s.Leaves || s.ofOtherHost(cfg.Node) {
		s = state{memory: recall(cfg.DataDir), BootID: cfg.BootID, Ticket: rand.Text(), Open: usergroup.All()}
	}
	s.saved = map[string]string{}
	return s
}

// ofOtherHost reports whether the ticket is that of another host. A renamed host finds its ticket under
// another name too, but the table has no host with its new name.
func (s *state) ofOtherHost(node string) bool {
	holder := slice.Find(s.Table.GetHosts(), (*v1.UserHost).GetTicket, s.Ticket)
	named := slice.Find(s.Table.GetHosts(), (*v1.UserHost).GetNode, node)
	return holder != nil && holder.GetNode() != node && named != nil
}

// reported returns the groups for a report. The members of a restored cluster may not know the test group.
// For them, a host owns a group only together with its test accounts, and has it open if it has those open.
func (s *state) reported() (tests usergroup.Tests, owned, open usergroup.Set) {
	if s.Newest.GetRecovering() && s.Newest.GetTests() == nil {
		return tests, s.Tests.Whole(s.Owned), tests.Convert(s.Open, s.Tests)
	}
	return s.Tests, s.Owned, s.Open
}

func recall(dataDir string) (m memory) {
	_ = jsonfile.Read(filepath.Join(dataDir, memoryFile), &m) // the next table replaces a damaged file
	return m
}

// Grouping returns the last grouping of the agent with a data folder.
func Grouping(dataDir string) v1.Grouping { return recall(dataDir).Grouping }

// save writes the state if it has changed. A full disk must not keep the host from closing its groups,
// so the memory is only tried.
func (s *state) save(cfg Config) error {
	s.BootID = cfg.BootID
	if s.Tests != "" || usergroup.TestsIn(s.Table) != "" {
		s.BootID += withTests
	}
	_ = s.write(cfg.DataDir, memoryFile, s.memory)
	return s.write(cfg.RunDir, stateFile, s)
}

func (s *state) write(dir, name string, v any) error {
	text, err := json.Marshal(v)
	if err != nil || string(text) == s.saved[name] {
		return err
	}
	if err := cmp.Or(os.MkdirAll(dir, 0o755), jsonfile.Write(filepath.Join(dir, name), v)); err != nil {
		return err
	}
	s.saved[name] = string(text)
	return nil
}
