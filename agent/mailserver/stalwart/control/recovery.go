package control

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"roster/agent/host/jsonfile"
	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/diagnosis"
)

// Stalwart's recovery administrator can open every mailbox from the network. So the agent turns it on only
// with `allow_recovery_admin`. Agents up to 0.5.0 did that without the key. A node of theirs that has no
// other login must still start, and status pages for it.

// LoginFile is the record in a daemon's folder that says whether it is such a node.
const LoginFile = "login.json"

// ErrNoAccount means that the agent cannot create an account for its login.
var ErrNoAccount = errors.New("the agent cannot create its account in Stalwart")

var errNoDomain = fmt.Errorf("%w, which has no domain", ErrNoAccount)

type loginRecord struct {
	// InheritsRecovery is true from the upgrade of an older agent until the first start with an account.
	InheritsRecovery bool `json:"inherits_recovery"`
}

func (ctl *Control) loginFile() string { return filepath.Join(ctl.Spec.Dir, LoginFile) }

// ReadLoginRecord finds out whether an older agent has had this daemon, also as a spare that left no
// record. Call it before anything else writes to the daemon's folder.
func (ctl *Control) ReadLoginRecord() {
	var record *loginRecord
	if err := jsonfile.Read(ctl.loginFile(), &record); err == nil && record == nil {
		record = &loginRecord{InheritsRecovery: ctl.Spec.Known || ctl.hasOlderRecords()}
		_ = jsonfile.Write(ctl.loginFile(), record) // the driver reports a folder that cannot be written
	}
	ctl.inheritsRecovery.Store(record != nil && record.InheritsRecovery)
}

func (ctl *Control) hasOlderRecords() bool {
	for _, name := range []string{"daemon.json", "version.json", "store-use.json", "idle-check.json"} {
		if _, err := os.Stat(filepath.Join(ctl.Spec.Dir, name)); err == nil {
			return true
		}
	}
	return false
}

// EndInheritedRecovery records that the node does not depend on the recovery administrator.
func (ctl *Control) EndInheritedRecovery() {
	ctl.inheritsRecovery.Store(false)
	_ = jsonfile.Write(ctl.loginFile(), loginRecord{}) // the next start tries again
}

func (ctl *Control) mayUseRecovery() bool {
	return ctl.Config.GetAllowRecoveryAdmin() || ctl.inheritsRecovery.Load()
}

// recoveryLogin returns the variable that makes Roster's login the recovery administrator, or refuses the
// start. why says why there is no account.
func (ctl *Control) recoveryLogin(why error) (env []string, err error) {
	if !ctl.mayUseRecovery() {
		return nil, refuseRecovery(why)
	}
	password, err := admin.ReadPassword(ctl.Config.GetPasswordFile())
	return []string{recoveryAdmin(ctl.Config.GetAdmin(), password)}, err
}

func refuseRecovery(why error) error {
	return diagnosis.Errorf("%w; fix: create an account with the role Admin, and name it in `stalwart.admin` of this agent's config. "+
		"If you accept a login that can open all mailboxes from the network, set `stalwart.allow_recovery_admin: true`", why)
}

// withoutAccount returns ErrNoAccount if Stalwart has declined to create one, as it does if its accounts come from LDAP.
func withoutAccount(err error) error {
	if errors.Is(err, registry.ErrDeclined) {
		return fmt.Errorf("%w: %w", ErrNoAccount, err)
	}
	return err
}

// needsAccount reports whether Roster's login is the recovery administrator of p, and the next process must not have one.
func (ctl *Control) needsAccount(p local.Process) bool {
	user, _, has := strings.Cut(p.Environment(recoveryVariable), ":")
	return has && strings.EqualFold(user, ctl.Config.GetAdmin()) && !ctl.mayUseRecovery()
}

// domainFault returns an error if the next process would have no login, because p's store has no domain.
func (ctl *Control) domainFault(ctx context.Context, p local.Process) error {
	if !ctl.needsAccount(p) {
		return nil
	}
	if domain, _, err := ctl.api(p).Domain(ctx, ""); err == nil && domain == nil { // the check reports a lost store
		return refuseRecovery(errNoDomain)
	}
	return nil
}

// tryAccount creates an account without a login in p's store, and deletes it, if the next start must create one.
func (ctl *Control) tryAccount(ctx context.Context, p local.Process) error {
	if !ctl.needsAccount(p) {
		return nil
	}
	a := ctl.api(p)
	domain, _, err := a.Domain(ctx, "")
	if err != nil {
		return err
	}
	name := "roster-trial-" + strings.ToLower(rand.Text())
	id, err := a.Create(ctx, registry.Account, object{"@type": "User", "name": name, "domainId": domain.Text("id")})
	if err = withoutAccount(err); errors.Is(err, ErrNoAccount) {
		return refuseRecovery(err)
	} else if err != nil {
		return err
	}
	return a.Destroy(context.WithoutCancel(ctx), registry.Account, id)
}
