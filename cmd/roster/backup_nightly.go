package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"roster/client"
	"roster/client/identity"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/terminal"
	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/atomicfile"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

const backupUnit packagedUnit = "roster-backup"

const (
	backupTimer   = "roster-backup.timer"
	backupEnvFile = "/etc/roster/backup.env"
)

const fixOtherHost = "\n  fix: run the command on a host without a member. `roster token create backup` prints a token for it"

const withoutUnit = "run `roster member snapshot save --keep 7 FOLDER` each night yourself"

var errLostWithMember = fmt.Errorf("%w, and would lose the backup together with it%s", errOnMember, fixOtherHost)

// backupFiles has the certificate that a token gives to the unit.
const backupFiles viewerUnit = "backup"

// join gets the unit's certificate, and lets this command call with it.
func (s *snapshotSaver) join(ctx context.Context, argument string) error {
	if err := backupUnit.checkHost(ctx, withoutUnit); err != nil {
		return err
	}
	token, err := s.sh.parseToken(ctx, argument, identity.Backup)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(token.Members, func(address string) bool { return isThisHost(ctx, address) }) {
		return errLostWithMember
	}
	files := identity.In(backupFiles.userFolder())
	err = backupFiles.join(ctx, s.sh, token, shortHostName()+"-backup")
	// The operator may repeat the command, for example after a passphrase that was too short.
	who, _ := files.Identity()
	isRepeated := client.Reason(err) == reasons.TokenUsedUp && who.Cluster == token.Cluster
	if err != nil && !isRepeated {
		return err
	}
	if len(s.given.Members) == 0 {
		s.sh.connect.Members = token.Members
	}
	s.sh.connect.Files, s.joined = files, true
	return nil
}

// enable saves a snapshot and the recovery file, and starts the timer that saves further snapshots.
func (s *snapshotSaver) enable(ctx context.Context, link *connect.Link, dir string) error {
	response, err := call(ctx, s.sh, v1.NewClusterServiceClient(link).GetStatus, &v1.GetStatusRequest{})
	if err != nil {
		return err
	}
	if hostHasMember(ctx, response.GetStatus()) {
		return errLostWithMember
	}
	if err := backupUnit.checkHost(ctx, withoutUnit); err != nil {
		return err
	}
	settings, err := s.unitSettings(dir)
	if err != nil {
		return err
	}
	recovery, passphrase, err := s.askForRecoveryFile(ctx, link, response.GetStatus().GetCluster())
	if err != nil {
		return err
	}

	path, _, err := s.saveInFolder(ctx, link, dir)
	if err != nil {
		return err
	}
	if err := confirmBackup(ctx, s.sh, link, v1.BackupKind_BACKUP_KIND_SNAPSHOT); errors.Is(err, errOnMember) {
		return fmt.Errorf("the members get this host's calls from the address of a member%s", fixOtherHost)
	} else if err != nil {
		return err
	}
	written := &filev1.WrittenFiles{Files: []string{path, backupEnvFile}}
	if recovery != "" {
		if err := exportAuthority(ctx, s.sh, link, recovery, passphrase); err != nil {
			return err
		}
		s.sh.printProse("%s is the recovery file. Move it to another place than the snapshots, and remember the passphrase.", recovery)
		if err := confirmBackup(ctx, s.sh, link, v1.BackupKind_BACKUP_KIND_RECOVERY_FILE); err != nil {
			return err
		}
		written.Files = append(written.Files, recovery)
	}
	if err := startBackupTimer(ctx, settings); err != nil {
		return err
	}
	s.sh.printProse("%s is the first snapshot. The unit %s saves one each night, and keeps the last %d.", path, backupUnit, s.keep)
	return s.sh.printData(written)
}

// askForRecoveryFile returns the path and the passphrase of a new recovery file. Both are empty if none is needed.
func (s *snapshotSaver) askForRecoveryFile(ctx context.Context, link *connect.Link, cluster string) (path, passphrase string, err error) {
	list, err := callLong(ctx, s.sh, v1.NewDoctorServiceClient(link).GetChecklist, &v1.GetChecklistRequest{})
	if err != nil {
		return "", "", err
	}
	item := slice.Find(list.GetItems(), (*v1.ChecklistItem).GetName, "backup")
	if !explain.AnyIs(item.GetCauses(), reasons.RecoveryFileMissing) {
		return "", "", nil
	}
	if path, err = filepath.Abs(cluster + ".recovery"); err != nil {
		return "", "", err
	}
	if _, err := os.Lstat(path); err == nil {
		return "", "", fmt.Errorf("%s exists already, and may be out of date\n  fix: move it away, so that the command can write a new recovery file", path)
	}
	if terminal.Is(s.sh.err) {
		say(s.sh.err, "Choose a passphrase for the recovery file. A restore needs both.")
	}
	passphrase, err = terminal.AskPassphrase(ctx, s.sh.in, s.sh.err, true)
	return path, passphrase, err
}

// unitSettings returns the content of backupEnvFile. The unit calls the cluster as this command does.
func (s *snapshotSaver) unitSettings(dir string) (string, error) {
	home, flags, err := s.unitConnection()
	if err != nil {
		return "", err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return "", err
	}
	flags = append(flags, fmt.Sprint("--keep=", s.keep), dir)
	for _, word := range append([]string{home}, flags...) {
		if cannotQuote(word) {
			return "", fmt.Errorf("%q cannot stand in %s\n  fix: choose a name without quotes, \\ and $", word, backupEnvFile)
		}
	}
	return fmt.Sprintf("XDG_CONFIG_HOME=\"%s\"\nROSTER_BACKUP_FLAGS=\"'%s'\"\n", home, strings.Join(flags, "' '")), nil
}

// unitConnection returns the folder with the unit's contexts, and the flags that select its certificate.
func (s *snapshotSaver) unitConnection() (home string, flags []string, err error) {
	if s.joined {
		return filepath.Dir(backupFiles.userFolder()), nil, nil
	}
	home, _ = os.UserConfigDir() // without one, only the host's contexts exist
	flags, err = connectionFlags(s.given)
	return home, flags, err
}

// connectionFlags returns flags that select the same cluster and certificate in another process.
func connectionFlags(given connect.Flags) (flags []string, err error) {
	if len(given.Members) > 0 {
		flags = append(flags, "--member="+strings.Join(given.Members, ","))
	}
	if files := given.Files; !files.IsZero() {
		ca, errCA := lastingPath(files.CA)
		cert, errCert := lastingPath(files.Cert)
		key, errKey := lastingPath(files.Key)
		return append(flags, "--ca="+ca, "--cert="+cert, "--key="+key), errors.Join(errCA, errCert, errKey)
	}
	known, err := connect.LoadContexts()
	if err != nil {
		return nil, err
	}
	// The name keeps the unit with this cluster after `roster context use`.
	chosen, err := known.Find(given.Context)
	if chosen != nil {
		flags = append(flags, "--context="+chosen.GetName())
	}
	return flags, err
}

// startBackupTimer runs the unit once before, so that the operator sees whether it works.
func startBackupTimer(ctx context.Context, settings string) error {
	if err := atomicfile.Write(backupEnvFile, []byte(settings), 0o644); err != nil {
		return err
	}
	if err := backupUnit.systemctl(ctx, "restart"); err != nil {
		return err
	}
	if out, err := exec.CommandContext(ctx, "systemctl", "enable", "--now", backupTimer).CombinedOutput(); err != nil {
		return fmt.Errorf("systemctl enable %s: %w: %s", backupTimer, err, strings.TrimSpace(string(out)))
	}
	return nil
}
