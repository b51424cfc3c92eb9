package nightly

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	// Keep is how many snapshots a folder keeps by default.
	Keep = 7
	// nightBegins is the local time of day from which a snapshot has the next date.
	nightBegins = 3 * time.Hour
	suffix      = ".snapshot"
)

// Folder has one snapshot of a cluster for each night, such as mail-2027-01-31.snapshot.
type Folder struct {
	Dir     string
	Cluster string
}

// Path returns the file for the last night.
func (f Folder) Path(now time.Time) string {
	return filepath.Join(f.Dir, f.Cluster+"-"+now.Add(-nightBegins).Format(time.DateOnly)+suffix)
}

// files returns the snapshots up to the last night, oldest first. Later dates come from a wrong clock, and
// must not displace the others.
func (f Folder) files(now time.Time) (paths []string) {
	entries, _ := os.ReadDir(f.Dir) // a save reports a folder that cannot be used
	for _, entry := range entries {
		path := filepath.Join(f.Dir, entry.Name())
		if entry.Type().IsRegular() && f.owns(entry.Name()) && path <= f.Path(now) {
			paths = append(paths, path)
		}
	}
	return paths
}

func (f Folder) owns(name string) bool {
	rest, hasCluster := strings.CutPrefix(name, f.Cluster+"-")
	date, hasSuffix := strings.CutSuffix(rest, suffix)
	_, err := time.Parse(time.DateOnly, date)
	return hasCluster && hasSuffix && err == nil
}

// Prune deletes all snapshots but the newest ones. It leaves other files alone.
func (f Folder) Prune(now time.Time, keep int) (err error) {
	paths := f.files(now)
	for _, path := range paths[:max(0, len(paths)-keep)] {
		err = errors.Join(err, os.Remove(path))
	}
	return err
}

// has reports whether the snapshot of the last night exists.
func (f Folder) has(now time.Time) bool { return slices.Contains(f.files(now), f.Path(now)) }

// newest returns when the newest snapshot was written, or the zero time.
func (f Folder) newest(now time.Time) time.Time {
	for _, path := range slices.Backward(f.files(now)) {
		if info, err := os.Stat(path); err == nil {
			return info.ModTime()
		}
	}
	return time.Time{}
}
