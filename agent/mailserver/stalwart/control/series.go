package control

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/diagnosis"
)

// Codes of the notices about what Roster cannot do with a process.
const (
	// WarnOldVersion means that the makers, and so Roster, no longer support the version.
	WarnOldVersion = "STALWART_OLD_VERSION"
	// WarnUnknownAPI means that Stalwart lacks a method or a property that Roster needs.
	WarnUnknownAPI = "STALWART_UNKNOWN_API"
	// WarnMemoryUnchecked means that the check cannot test the in-memory store.
	WarnMemoryUnchecked = "STALWART_MEMORY_UNCHECKED"
)

// lastPatchOf016 is the only version of 0.16 that the makers' migration to 1.x accepts.
const lastPatchOf016 = 27

// ErrRetired is the error for a Stalwart that is older than 0.16.
var ErrRetired = diagnosis.Errorf("Roster no longer starts, stops or checks Stalwart 0.15; " +
	"fix: migrate it to 1.x, or give it another driver meanwhile, as docs/mail-servers/stalwart/migration.md says")

var errOldPatch = diagnosis.Errorf("this version of Stalwart can give two processes one node id, and the makers have corrected that; "+
	"fix: install 0.16.%d with `roster maintenance run`, as docs/mail-servers/stalwart/daily-work.md says", lastPatchOf016)

// identity says which Stalwart a process is.
type identity struct {
	// version is empty if only the API could be asked.
	version string
	series  local.Series
	asked   time.Time
}

// askUnseenAfter is how long the identity of a process that the agent cannot see is reused. Such a process
// may be upgraded at any time.
const askUnseenAfter = time.Minute

// Series returns the series of a process. It is empty if none runs.
func (ctl *Control) Series(ctx context.Context, p local.Process) (local.Series, error) {
	is, err := ctl.identify(ctx, p)
	return is.series, err
}

// IsRetired reports whether a process is known to be older than 0.16.
func (ctl *Control) IsRetired(ctx context.Context, p local.Process) bool {
	series, _ := ctl.Series(ctx, p)
	return series.IsRetired()
}

func (ctl *Control) identify(ctx context.Context, p local.Process) (is identity, err error) {
	isUnseen := p.PID == 0
	if isUnseen && !ctl.IsForeign() {
		return is, nil
	}
	known := &ctl.processes.Of(p).identity
	if last := known.Load(); last != nil && (!isUnseen || time.Since(last.asked) < askUnseenAfter) {
		return *last, nil
	}
	if !isUnseen {
		is.version = ctl.Version(ctx, p)
	}
	if is.series, err = ctl.api(p).seriesOf(ctx, is.version); err == nil {
		is.asked = time.Now()
		known.Store(&is)
	}
	return is, err
}

// seriesOf returns the series of a version. Stalwart tells no client its version, and the program of a
// container cannot be asked. Without a version, seriesOf therefore tries what each series has added.
func (a api) seriesOf(ctx context.Context, version string) (local.Series, error) {
	if series := local.SeriesOf(version); series != "" {
		return series, nil
	}
	if _, err := a.Raw(ctx, http.MethodGet, "/api/account", nil); errors.Is(err, admin.StatusError(http.StatusNotFound)) {
		return local.V015, nil
	} else if err != nil {
		return "", err
	}
	if _, err := a.Count(ctx, registry.IndexQueue, nil); errors.Is(err, registry.ErrUnknown) {
		return local.V016, nil
	} else if err != nil {
		return "", err
	}
	return local.V1, nil
}

// oldPatch returns an error for a version of 0.16 before the last one.
func oldPatch(version string) error {
	patch, is016 := strings.CutPrefix(version, string(local.V016)+".")
	if n, err := strconv.Atoi(patch); is016 && err == nil && n < lastPatchOf016 {
		return errOldPatch
	}
	return nil
}
