// Package mark names the messages and files of verifiers, and decides which of them a verifier may
// delete. It must not know a protocol.
package mark

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"syscall"
	"time"
)

// Lifetime is the age at which any verifier may delete a message. It is longer than a round, with
// room for clocks that differ.
const Lifetime = 20 * time.Minute

// Author is one verifier in one process.
type Author struct {
	// Host is the same for processes that see each other's pids.
	Host string
	PID  int
	ID   string
}

// Mark is the name of one message or file.
type Mark struct {
	Author Author
	// Made is a Unix time.
	Made int64
	ID   string
}

// NewAuthor returns a new author in this process.
func NewAuthor() Author {
	name, _ := os.Hostname() // each of the three may be missing
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	namespace, _ := os.Readlink("/proc/self/ns/pid")
	host := sha256.Sum256([]byte(name + string(boot) + namespace))
	return Author{Host: fmt.Sprintf("%x", host[:4]), PID: os.Getpid(), ID: randomID()}
}

func randomID() string {
	var id [4]byte
	_, _ = rand.Read(id[:]) // it never fails
	return fmt.Sprintf("%x", id)
}

// New returns a new mark.
func (a Author) New(now time.Time) Mark { return Mark{Author: a, Made: now.Unix(), ID: randomID()} }

// MayDelete reports whether no other verifier can still wait for a message or file.
func (a Author) MayDelete(m Mark, now time.Time) bool {
	if m.Author == a || now.Sub(time.Unix(m.Made, 0)) > Lifetime {
		return true
	}
	return m.Author.Host == a.Host && hasEnded(m.Author.PID)
}

func hasEnded(pid int) bool {
	process, err := os.FindProcess(pid)
	if err != nil {
		return true
	}
	defer func() { _ = process.Release() }()
	return errors.Is(process.Signal(syscall.Signal(0)), os.ErrProcessDone)
}

// String returns the mark as a word that fits into a header and a file name.
func (m Mark) String() string {
	return fmt.Sprintf("roster-verify-%s-%d-%s-%d-%s", m.Author.Host, m.Author.PID, m.Author.ID, m.Made, m.ID)
}

var form = regexp.MustCompile(`^roster-verify-([0-9a-f]{8})-([1-9]\d{0,8})-([0-9a-f]{8})-([1-9]\d{0,11})-([0-9a-f]{8})$`)

// Parse returns the mark, if the whole text is one.
func Parse(text string) (Mark, bool) {
	parts := form.FindStringSubmatch(text)
	if parts == nil {
		return Mark{}, false
	}
	pid, _ := strconv.Atoi(parts[2]) // both have few digits
	made, _ := strconv.ParseInt(parts[4], 10, 64)
	return Mark{Author: Author{Host: parts[1], PID: pid, ID: parts[3]}, Made: made, ID: parts[5]}, true
}
