package gate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	"roster/agent/host/hosttool"
	"roster/internal/diagnosis"
	"roster/proto/atomicfile"
	v1 "roster/proto/roster/v1"
)

// Table is the agent's nftables table. It has the closed addresses of each daemon.
// The agent also writes it to gate.nft in its data folder, so that it can be
// loaded at boot before any daemon starts.
type Table struct {
	name    string
	file    string
	daemons []string

	// services are those of all daemons that use the table. A new slice replaces the old one.
	services atomic.Pointer[[]*v1.ServiceClaim]
	// last is nil before the table was first read.
	last atomic.Pointer[reading]

	changing sync.Mutex
	// unsaved is true while the file lacks the last change.
	unsaved bool
	// restored is when the table was last found changed by another program.
	restored atomic.Pointer[time.Time]
}

// Open returns the table of the agent whose data folder is dir. daemons names the
// daemons that use the table. Open changes nothing. The next change of the table removes
// the addresses of all other daemons.
func Open(dir string, daemons []string) *Table {
	return &Table{name: hosttool.NftTable(dir), file: filepath.Join(dir, "gate.nft"), daemons: daemons}
}

func (t *Table) addServices(services []*v1.ServiceClaim) {
	t.changing.Lock()
	defer t.changing.Unlock()
	t.services.Store(new(slices.Concat(t.allServices(), services)))
}

func (t *Table) allServices() []*v1.ServiceClaim {
	if all := t.services.Load(); all != nil {
		return *all
	}
	return nil
}

// set replaces the closed addresses of a daemon in one transaction. If the table was
// deleted, set first restores the closed addresses of other daemons from the file.
func (t *Table) set(ctx context.Context, name string, closed []address) error {
	t.changing.Lock()
	defer t.changing.Unlock()
	have, err := t.closed(ctx)
	if err != nil {
		return err
	}
	if t.isLost(have) {
		t.restored.Store(new(time.Now()))
	}
	if have == nil {
		// The file may be missing or damaged. It is written again below.
		_, _ = hosttool.RunNft(ctx, nil, "-f", t.file)
		if have, err = t.closed(ctx); err != nil {
			return err
		}
	}
	want := make(closedAddresses)
	for p, owner := range have {
		if owner != name && slices.Contains(t.daemons, owner) {
			want[p] = owner
		}
	}
	for _, p := range closed {
		want[p] = name
	}
	return t.replace(ctx, have, want)
}

// Forget opens the ports of daemons and services that are no longer in the
// config, because no other code would open them. It changes nothing if there is
// no table.
func (t *Table) Forget(ctx context.Context, services []*v1.ServiceClaim) error {
	t.changing.Lock()
	defer t.changing.Unlock()
	have, err := t.closed(ctx)
	if err != nil || have == nil {
		return err
	}
	want := maps.Clone(have)
	maps.DeleteFunc(want, func(p address, owner string) bool {
		return !slices.ContainsFunc(services, func(s *v1.ServiceClaim) bool {
			return s.GetDaemon() == owner && slices.Contains(sockets.Ports(s, services), uint32(p.Port()))
		})
	})
	if maps.Equal(have, want) {
		return nil
	}
	return t.replace(ctx, have, want)
}

// replace writes the closed addresses to the table and to its file.
func (t *Table) replace(ctx context.Context, have, want closedAddresses) error {
	text := want.rules(t.name)
	if have == nil || !maps.Equal(have, want) {
		if _, err := hosttool.RunNft(ctx, text, "-f", "-"); err != nil {
			return err
		}
	}
	if saved, err := os.ReadFile(t.file); err == nil && bytes.Equal(saved, text) {
		t.unsaved = false
		return nil
	}
	err := atomicfile.Write(t.file, text, 0o600)
	if t.unsaved = err != nil; t.unsaved {
		return fmt.Errorf("%w: %w", errNotSaved, err)
	}
	return nil
}

// errNotSaved means that the table in the kernel is correct, but the file for
// the next boot could not be written.
var errNotSaved = errors.New("the gate's rules are in force, but not saved for a reboot yet")

// Remove deletes an agent's table and its file. It is called if no daemon uses
// the gate.
func Remove(ctx context.Context, dir string) error {
	t := Open(dir, nil)
	if _, err := os.Stat(t.file); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := hosttool.DeleteNftTable(ctx, t.name); err != nil {
		return err
	}
	return os.Remove(t.file)
}

// Restored is the code of the warning that the table was lost or changed, and is restored.
const Restored = "GATE_RESTORED"

// reportRestoredFor is how long that warning lasts.
const reportRestoredFor = 5 * time.Minute

// notices returns a warning if the table was restored lately.
func (t *Table) notices() []daemon.Notice {
	at := t.restored.Load()
	if at == nil || time.Since(*at) > reportRestoredFor {
		return nil
	}
	n := diagnosis.Text{
		Cause: "the rules of the gate were lost, so closed ports were open until the agent restored them",
		Fix:   "remove `flush ruleset` from the firewall's config, and enable roster-gate.service for reboots",
	}.Warning(Restored)
	n.HappenTime = timestamppb.New(*at)
	return []daemon.Notice{{Notice: n}}
}

// isLost reports whether the table differs from its file, and the file closes something.
func (t *Table) isLost(have closedAddresses) bool {
	saved, err := os.ReadFile(t.file)
	return err == nil && !t.unsaved && !bytes.Equal(saved, have.rules(t.name)) && !bytes.Equal(saved, closedAddresses{}.rules(t.name))
}
