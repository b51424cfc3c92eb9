package versions

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"roster/agent/daemon/command"
	"roster/internal/diagnosis"
	"roster/proto/atomicfile"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// answerWithin is how long a start waits for the members.
const answerWithin = 10 * time.Second

// Errors of Permit.MayStart.
var (
	// ErrOtherSeries means that another series of Stalwart uses the store.
	ErrOtherSeries = errors.New("not started")
	// ErrNotAdmitted means that no member has answered.
	ErrNotAdmitted = errors.New("no member has confirmed yet that its store has no other series")
)

var seriesPattern = regexp.MustCompile(`^(\d+)\.\d+`)

// Series returns the name of the versions that may share a store with this one. Before 1.0, they
// have the same first two numbers, and from then on the same first number. The name is that of
// the first such version, since stored permits have that form.
func Series(version string) string {
	switch found := seriesPattern.FindStringSubmatch(version); {
	case found == nil:
		return ""
	case found[1] == "0":
		return found[0]
	default:
		return found[1] + ".0"
	}
}

// OtherSeries returns an error if the version on disk is known to have another series than the running one.
func OtherSeries(running, disk string) error {
	if was, next := Series(running), Series(disk); was == "" || next == "" || was == next {
		return nil
	}
	return diagnosis.Errorf("%s on disk must not share a store with the running %s; fix: put %[2]s back, or stop Stalwart on all nodes for the upgrade", disk, running)
}

// Permit is a node's right to run one series of Stalwart on a shared store. Members give it if no
// other node has one for another series. It is stored, so a start needs no member. The agent gives
// it up only when Stalwart is stopped and the program on disk has another series.
type Permit struct {
	path, store string
	report      func(*v1.StoreUse)

	mu  sync.Mutex
	use *v1.StoreUse // nil if Stalwart never ran or was asked to; never changed, only replaced
	// refusal is the members' last answer, if it was no.
	refusal string
	// guarded is true once a member has said that it decides. unguarded is true while the
	// cluster's schema is too old for that.
	guarded, unguarded bool
	// inherited is true if an agent without permits ran this Stalwart. Such a node must still
	// serve its stored set after a reboot without members.
	inherited bool
}

// NewPermit reads the permit from a daemon's folder. report gets it now, and after each change.
func NewPermit(dir, store string, report func(*v1.StoreUse)) *Permit {
	p := &Permit{path: filepath.Join(dir, "store-use.json"), store: store, report: report}
	text, err := os.ReadFile(p.path)
	p.inherited = errors.Is(err, fs.ErrNotExist) && command.HasRecord(dir)
	if use := (&v1.StoreUse{}); err == nil && (protojson.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(text, use) == nil {
		if use.GetStore() != store {
			use = p.newUse(use.GetSeries())
		}
		p.use = use
		report(use)
	}
	return p
}

func (p *Permit) newUse(series string) *v1.StoreUse {
	return &v1.StoreUse{Store: p.store, Series: series, Ticket: rand.Text()}
}

// put stores a use before members hear of it. Otherwise a restarted agent could find a permit
// that it has given up.
func (p *Permit) put(use *v1.StoreUse) error {
	text, err := protojson.Marshal(use)
	if err == nil {
		err = atomicfile.Write(p.path, text, 0o600)
	}
	if err != nil && !use.GetAdmitted() {
		return fmt.Errorf("save the series of Stalwart: %w", err)
	}
	if use.GetTicket() != p.use.GetTicket() {
		p.refusal = ""
	}
	p.use = use
	p.report(use)
	return nil
}

// Runs records the series of a running process, also of an adopted one. If series is unknown, it
// is the last one, or else guess.
func (p *Permit) Runs(series, guess string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	series = cmp.Or(series, p.use.GetSeries(), guess)
	if series != "" && (series != p.use.GetSeries() || !p.use.GetAdmitted()) {
		use := p.newUse(series)
		use.Admitted = true
		_ = p.put(use) // it fails only for a use that is not admitted
	}
}

// Stopped records the series on disk while no process runs.
func (p *Permit) Stopped(series string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.use != nil && series != "" && series != p.use.GetSeries() {
		_ = p.put(p.newUse(series)) // the old permit stays, and the next call tries again
	}
}

// Hear takes the members' answer from an acknowledgement.
func (p *Permit) Hear(ack *v1.HeartbeatAck) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.guarded = p.guarded || ack.GetGuardsStores()
	p.unguarded = !p.guarded
	for _, answer := range ack.GetStoreAnswers() {
		if p.use == nil || answer.GetTicket() != p.use.GetTicket() {
			continue
		}
		if p.refusal = answer.GetRefusal(); p.refusal == "" && !p.use.GetAdmitted() {
			use := proto.CloneOf(p.use)
			use.Admitted = true
			_ = p.put(use) // as in Runs
		}
	}
}

// Allowed reports whether the node has a permit that no member objects to.
func (p *Permit) Allowed() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.use.GetAdmitted() && p.refusal == ""
}

// MayStart returns nil if a process of a series may start. replaces is true if a process still
// runs. An empty series is unknown, and counts as the last one.
func (p *Permit) MayStart(ctx context.Context, series string, replaces bool) error {
	within, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	for {
		if err := p.decide(series, replaces, false); !errors.Is(err, ErrNotAdmitted) {
			return err
		}
		if !pause.For(within, 20*time.Millisecond) {
			return p.decide(series, replaces, ctx.Err() == nil)
		}
	}
}

// decide answers MayStart. waited is true if the members had their time to answer.
func (p *Permit) decide(series string, replaces, waited bool) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch was := p.use.GetSeries(); {
	case series == "" && p.use == nil:
		return nil
	case series == "" || series == was:
	case replaces && was != "":
		return diagnosis.Errorf("%w: Stalwart %s on disk must not replace the running %s, because two series on one store destroy data; "+
			"fix: put %[3]s back, or stop Stalwart on all nodes for the upgrade", ErrOtherSeries, series, was)
	default:
		if err := p.put(p.newUse(series)); err != nil {
			return err
		}
	}
	switch {
	case p.refusal != "":
		return diagnosis.Errorf("%w: %s", ErrOtherSeries, diagnosis.Read(p.refusal, nil))
	case p.use.GetAdmitted() || p.unguarded || waited && p.inherited && !p.guarded:
		return nil
	}
	return fmt.Errorf("Stalwart %s is not started: %w", p.use.GetSeries(), ErrNotAdmitted) //nolint:staticcheck // it begins with a name
}
