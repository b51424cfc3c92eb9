package dev

import (
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"roster/cmd/internal/terminal"
)

// notes returns the link to the page, and the commands for a second shell.
func (s Session) notes(cluster *Cluster) []string {
	addresses := cluster.Addresses()
	// Three members are enough to find the others. The line should be short,
	// because users copy it.
	some := addresses[:min(3, len(addresses))]
	try := "`roster verify`"
	if s.scales {
		try = "`roster dev load imap 9000`"
	}
	return []string{
		"Web page: " + s.page,
		"HTTP API: http://" + cluster.members[0].web,
		"In a second shell, paste this line, and then try " + try + ":",
		"export ROSTER_MEMBERS=" + strings.Join(some, ","),
	}
}

func (s Session) printNotes(cluster *Cluster) {
	fmt.Fprintln(s.Notes, strings.Join(s.notes(cluster), "\n"))
}

// notesScrollAway reports whether a person reads the notes on a terminal that the changes may fill, as with
// -o json or `| tee`. A script that reads the notes gets them only once.
func (s Session) notesScrollAway() bool {
	return terminal.Is(s.Notes) && !isRegularFile(s.Out) && !s.drawsInPlace()
}

func (s Session) drawsInPlace() bool { return s.Picture && terminal.Is(s.Out) }

func isRegularFile(w io.Writer) bool {
	file, is := w.(*os.File)
	if !is {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode().IsRegular()
}

// quietBeforeNotes is how long the cluster must be without a change before the notes are repeated.
const quietBeforeNotes = time.Second

// reminder decides when to repeat the notes: once after each series of changes.
type reminder struct {
	index uint64
	// changed is the time of the last change. It is zero if the notes came after it.
	changed time.Time
}

// isDue takes the index of the newest status.
func (r *reminder) isDue(index uint64, now time.Time) bool {
	if index != r.index {
		r.index, r.changed = index, now
	}
	if r.changed.IsZero() || now.Sub(r.changed) < quietBeforeNotes {
		return false
	}
	r.changed = time.Time{}
	return true
}
