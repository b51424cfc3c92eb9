package takeover

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/agent/config"
	"roster/agent/host/formerunit"
	"roster/agent/mailserver/setup"
	"roster/agent/mailserver/stalwart"
	"roster/agent/mailserver/stalwart/control"
	"roster/agent/mailserver/stalwart/local"
	"roster/internal/diagnosis"
	"roster/internal/mail/background"
	"roster/proto/atomicfile"
	filev1 "roster/proto/roster/file/v1"
)

// passwordFile is the usual file with the password of Roster's login, beside the agent's config.
const passwordFile = "stalwart-password"

// planInstalled plans the entry of a Stalwart that is installed, and serves no mail yet. section says how it starts.
func (h Host) planInstalled(ctx context.Context, f file, section *filev1.StalwartConfig, asked setup.Join) (plan setup.Plan, err error) {
	entry, err := newEntry(section, asked)
	if err != nil {
		return plan, err
	}
	survey, err := f.survey(ctx, entry)
	if err != nil {
		why := diagnosis.Of(err).OrFix("correct that, and run the same command again")
		return plan, fmt.Errorf("the agent could not start this Stalwart, so nothing was changed: %s\n  fix: %s", why.Cause, why.Fix)
	}
	if survey.Domain == "" {
		return plan, fmt.Errorf("the store in %s has no domain\n  fix: name the store of Stalwart's setup there, or create a domain", section.GetConfig())
	}
	isShared := stalwart.SharesStore(section.GetConfig())
	if isShared && !survey.HasCoordinator && survey.HasRedis {
		survey.HasCoordinator = true
		plan.Add("Make Redis the coordinator, through which the nodes tell each other of changes.", func(ctx context.Context) error {
			return f.whileStopped(ctx, entry, (*control.Control).CoordinateByRedis)
		})
	}
	entry.Services = append(servicesOf(survey, asked.Hosts), &filev1.ServiceConfig{Name: local.Outbound})
	for _, task := range stalwart.Tasks(entry) {
		if task == background.Push && !survey.HasCoordinator {
			plan.Notes = append(plan.Notes, "Stalwart has no coordinator, so no node hears of the changes on another. Give it Redis before you add a second node.")
		} else if !slices.Contains(serviceNames(entry), task) {
			entry.Services = append(entry.Services, &filev1.ServiceConfig{Name: task})
		}
	}
	if asked.Admin == "" {
		section.Admin = "roster-" + strings.ToLower(f.Content.GetNode()) + "@" + survey.Domain
	}
	login := setup.Step{
		Text: "Create the administrator " + section.GetAdmin() + " for the agent, unless it exists. It can log in only from this host.",
		Do: func(ctx context.Context) error {
			if err := ensurePassword(f.resolved(entry).GetStalwart().GetPasswordFile()); err != nil {
				return err
			}
			return f.whileStopped(ctx, entry, (*control.Control).CreateLogin)
		},
	}
	plan.Steps, plan.NothingRuns = slices.Insert(plan.Steps, 0, login), true
	plan.Add("Stop "+section.GetUnit()+", which serves no mail. The agent starts Stalwart once the node is activated.", func(ctx context.Context) error {
		return formerunit.Systemctl(ctx, "stop", "--", section.GetUnit())
	})
	plan.Add(fmt.Sprintf("Write Stalwart into %s, with the services %s.", f.Path, strings.Join(serviceNames(entry), ", ")), func(ctx context.Context) error {
		return h.withoutAgent(ctx, f, func(string) error { return f.write(entry) })
	})
	return plan, nil
}

// newEntry returns an entry without services. It has section itself, not a copy.
func newEntry(section *filev1.StalwartConfig, asked setup.Join) (*filev1.DaemonConfig, error) {
	if _, err := os.Stat(section.GetConfig()); errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("Stalwart is installed, but has no %s\n  fix: finish its setup, or copy that file from a node of the same store", section.GetConfig())
	}
	if asked.Trust {
		return nil, errors.New("--trust needs a Stalwart that runs\n  fix: leave the flag out. The agent trusts each balancer that joins with `roster token create balancer`")
	}
	storage := cmp.Or(asked.Storage, config.LocalStorage)
	if stalwart.SharesStore(section.GetConfig()) && !config.IsSharedStorage(storage) {
		return nil, errSharedAsLocal
	}
	section.Admin, section.PasswordFile = cmp.Or(asked.Admin, "roster"), cmp.Or(asked.PasswordFile, passwordFile)
	entry := &filev1.DaemonConfig{Name: config.DriverStalwart, Driver: config.DriverStalwart, Storage: storage, Stalwart: section}
	return entry, cmp.Or(config.CheckProgram(section.GetProgram()), completeHostname(section))
}

// survey tries a start, and reads the settings. It needs no login, so any password will do.
func (f file) survey(ctx context.Context, entry *filev1.DaemonConfig) (s control.Survey, err error) {
	dir, err := os.MkdirTemp("", "roster-trial")
	if err != nil {
		return s, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	entry = proto.CloneOf(entry)
	entry.Stalwart.PasswordFile = filepath.Join(dir, passwordFile)
	if err := ensurePassword(entry.GetStalwart().GetPasswordFile()); err != nil {
		return s, err
	}
	err = f.whileStopped(ctx, entry, func(ctl *control.Control, ctx context.Context) (err error) {
		s, err = ctl.Survey(ctx)
		return err
	})
	return s, err
}

func (f file) whileStopped(ctx context.Context, entry *filev1.DaemonConfig, do func(*control.Control, context.Context) error) error {
	return stalwart.WhileStopped(ctx, f.spec(entry, ""), f.resolved(entry).GetStalwart(), do)
}

// ensurePassword writes a random password into a file, unless that exists.
func ensurePassword(path string) error {
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return atomicfile.Write(path, []byte(rand.Text()+"\n"), 0o600)
}

// planStopped plans the flags for an entry of the agent's own driver, while Stalwart does not run.
func (h Host) planStopped(f file, next *filev1.DaemonConfig, changes []string) (plan setup.Plan, err error) {
	if len(stalwart.Tasks(next)) > 0 && !config.IsSharedStorage(next.GetStorage()) {
		return plan, errSharedAsLocal
	}
	if changes = append(changes, describe(f.daemon, next)...); len(changes) > 0 {
		plan.Add(fmt.Sprintf("Write into %s: %s.", f.Path, strings.Join(changes, "; ")), func(ctx context.Context) error {
			return h.withoutAgent(ctx, f, func(string) error { return f.write(next) })
		})
	}
	return plan, nil
}
