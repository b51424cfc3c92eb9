package mailstore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"roster/agent/health/filetrial"
)

// Each function of this file may wait for a file server, so it runs in a trial.

// place is the folder that is checked. It is stored as JSON.
type place struct {
	Location
	// Folder is Above, or a folder above that. Mount is where its file system was mounted.
	Folder, Mount string
	// WasRead is true once this place or an earlier one has answered. Until then, Dovecot may still create it.
	WasRead bool
	// WasWritten is true once this owner has written to this folder.
	WasWritten bool
}

var errUnmounted = errors.New("is not mounted")

// after returns the place for a new location.
func (p place) after(at Location) place {
	// Dovecot makes new mailboxes on the disk below a lost mount, and makes a deleted folder again.
	inside := within(at.Above, p.Folder)
	onSameVolume := p.Mount != "" && within(at.Above, p.Mount)
	if p.WasRead && (inside || onSameVolume) && errors.Is(p.open(false), errUnmounted) {
		return p
	}
	if _, err := os.Stat(at.Above); p.WasRead && inside && err != nil {
		return p
	}
	next := place{Location: at, Folder: at.Above, WasRead: p.WasRead}
	if p.User != "" && at.User == "" && !inside {
		next.WasRead = false // the user database may override the config for all users
	}
	if at.Owner == nil {
		next.Owner = ownerOf(at.Above)
	}
	if at.User != "" {
		next.Folder = highestOwned(at.Above, *at.Owner)
	}
	next.Mount = mountOf(next.Folder)
	next.WasWritten = p.WasWritten && next.Folder == p.Folder && reflect.DeepEqual(next.Owner, p.Owner)
	return next
}

// open asks the store for the folder. An empty folder below a lost mount answers too, so it first
// compares the mounts with those that should be there.
func (p place) open(mustBeWritable bool) error {
	table, _ := os.ReadFile("/etc/fstab") // not every host has one
	for _, mount := range mountsAbove(p.Folder, string(table)) {
		if isUnmounted(mount) {
			return fmt.Errorf("%s %w", mount, errUnmounted)
		}
	}
	if p.Mount != "" && isUnmounted(p.Mount) {
		if _, err := os.Lstat(p.Mount); err != nil {
			return err // a customer's own volume is deleted with its mount point
		}
		return fmt.Errorf("%s %w", p.Mount, errUnmounted)
	}
	var system unix.Statfs_t
	if err := unix.Statfs(p.Folder+"/.", &system); err != nil { // NFS never answers this from its cache
		return err
	}
	if mustBeWritable && system.Flags&unix.ST_RDONLY != 0 {
		return unix.EROFS
	}
	return nil
}

// write writes a file into the folder. A file without a name cannot get into a backup, or keep somebody
// from deleting the folder. NFS has no such files.
func (p place) write(node string) error {
	err := filetrial.WriteUnnamed(p.Folder)
	if !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	path := filepath.Join(p.Folder, ".roster-check-"+node)
	err = filetrial.Write(path)
	if errors.Is(err, os.ErrExist) { // `roster agent check` and the agent have met
		err = filetrial.Write(path)
	}
	return err
}

// mountsAbove returns the mount points of an fstab that lead to a folder.
func mountsAbove(folder, fstab string) (all []string) {
	for line := range strings.Lines(fstab) {
		f := strings.Fields(line)
		if len(f) < 4 || strings.HasPrefix(f[0], "#") || slices.Contains(strings.Split(f[3], ","), "noauto") {
			continue
		}
		if mount := filepath.Clean(strings.ReplaceAll(f[1], `\040`, " ")); within(folder, mount) {
			all = append(all, mount)
		}
	}
	return all
}

func within(path, folder string) bool { return strings.HasPrefix(path+"/", folder+"/") }

// isUnmounted reports whether a path is certainly no mount point.
func isUnmounted(path string) bool {
	var file unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, path, 0, 0, &file); err != nil {
		return errors.Is(err, os.ErrNotExist)
	}
	target, err := filepath.EvalSymlinks(path) // a closed mount point does not show its ".."
	return err == nil && file.Attributes&unix.STATX_ATTR_MOUNT_ROOT == 0 && target != "/" && sameDevice(target, filepath.Dir(target))
}

// mountOf returns where the file system of a folder begins, or "".
func mountOf(folder string) string {
	folder, err := filepath.EvalSymlinks(folder)
	if err != nil {
		return ""
	}
	for folder != "/" && sameDevice(folder, filepath.Dir(folder)) {
		folder = filepath.Dir(folder)
	}
	return folder
}

// highestOwned goes up from a folder while owner and file system stay the same. The folder of one domain
// may be deleted.
func highestOwned(folder string, o filetrial.Owner) string {
	for {
		above := filepath.Dir(folder)
		if above == "/" || o.UID == 0 || !ownedBy(above, o) || !sameDevice(folder, above) {
			return folder
		}
		folder = above
	}
}

func sameDevice(a, b string) bool {
	var first, second unix.Stat_t
	return unix.Stat(a, &first) == nil && unix.Stat(b, &second) == nil && first.Dev == second.Dev
}

// ownerOf returns the owner of a folder. It returns nil for root, who never owns mail.
func ownerOf(folder string) *filetrial.Owner {
	var file unix.Stat_t
	if unix.Stat(folder, &file) != nil || file.Uid == 0 {
		return nil
	}
	return &filetrial.Owner{UID: int(file.Uid), GID: int(file.Gid)}
}

func ownedBy(folder string, o filetrial.Owner) bool {
	is := ownerOf(folder)
	return is != nil && is.UID == o.UID
}
