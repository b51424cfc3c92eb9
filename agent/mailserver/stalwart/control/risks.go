package control

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart/local"
	"roster/internal/diagnosis"
	"roster/internal/health"
)

// WarnRecoveryAdmin means that Roster's login also works from the network.
const WarnRecoveryAdmin = health.RecoveryAdmin

// errRecoveryAdmin is the warning for a process that has Roster's login as its recovery administrator,
// although the operator has not allowed that.
var errRecoveryAdmin = diagnosis.Errorf("Roster's login is Stalwart's recovery administrator, which can open mailboxes from the network; " +
	"fix: give yourself an account with the role Admin in Stalwart. Then run `roster node drain NODE --wait` and `roster node undrain NODE`. " +
	"With LDAP, first name an administrator in `stalwart.admin`, or set `stalwart.allow_recovery_admin: true`")

// AddRisks adds the warnings of a process, and its shards of push.
func (ctl *Control) AddRisks(ctx context.Context, p local.Process, o *daemon.Observation) {
	a := ctl.processAPI(ctx, p)
	o.Push = ctl.observeShards(ctx, p, a.api)
	o.AddAdvice(warnRenewal, ctl.renewalFault(ctx, a.Client))
	ctl.addVerification(ctx, p, a, o)
	if is, err := ctl.identify(ctx, p); err == nil {
		o.AddAdvice(WarnOldVersion, oldPatch(is.version))
	}
	warnings := ctl.warnings(ctx, p, a)
	for _, code := range slices.Sorted(maps.Keys(warnings)) {
		if code == WarnRecoveryAdmin || errors.Is(warnings[code], errHeaderExpected) {
			o.AddAdvice(code, warnings[code])
		} else {
			o.AddWarning(code, warnings[code])
		}
	}
}

// warnings returns the risks of a running process, by code.
func (ctl *Control) warnings(ctx context.Context, p local.Process, a processAPI) map[string]error {
	found := make(map[string]error)
	if p.Ours() && p.Environment(recoveryVariable) != "" && !ctl.Config.GetAllowRecoveryAdmin() {
		found[WarnRecoveryAdmin] = errRecoveryAdmin
	}
	if err := ctl.headerMismatch(ctx, a); err != nil {
		found[WarnProxyHeader] = err
	}
	found[WarnTasksWait] = ctl.overdueTasks(ctx, a)
	if !ctl.Facts.SharedStore || p.Program() == "" { // without access to the process, its host name is unknown
		return found
	}
	all, err := a.leases(ctx)
	a.mu.Lock()
	defer a.mu.Unlock()
	if err == nil { // the check reports a lost database
		a.leaseRisk = a.lease.see(all, hostnameOf(p), p.Began(), time.Now())
	}
	found[local.WarnNodeID] = a.leaseRisk
	return found
}
