package raftnode

import (
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Each connection to the Raft port begins with a greeting: one line in each
// direction. Raft itself accepts every message with a higher term. After a recovery
// or a restore, members of the old history may come back. They could still form a
// majority, and would overwrite the new history. So the greeting contains the cluster
// and its epoch, and members talk only if both are the same.

// greeting is what a member says about itself. The cluster and the epoch must be the
// same on both sides. The other fields describe the process.
type greeting struct {
	cluster string
	// epoch is the epoch of the member's history. Zero: it is not known yet.
	epoch  uint64
	member string
	// run is a random id that each process chooses when it starts. Processes that use
	// copies of one data folder have the same member id, but different run ids.
	run string
	// leaderSince is the start of the current period in which the member's group has a
	// leader, in Unix milliseconds. Zero: the group has no leader.
	leaderSince uint64
	// refusedEpoch is the newest epoch that began while this history still had a majority.
	refusedEpoch uint64
	// lastIndex is the index of the newest entry that the member has. Zero: it is not known yet.
	lastIndex uint64
}

const (
	greetingWord = "roster-raft-1"
	// askingWord starts a connection that only asks which member answers.
	askingWord = "roster-ask-1"
	// greetingSize is the maximum length of a line, in bytes.
	greetingSize = 256

	welcomeWord = "welcome"
	refusedWord = "refused"
	removedWord = "removed"
	twiceWord   = "twice"
	// endingWord is the answer to twiceWord.
	endingWord = "ending"
)

// errRemovedMember is the answer to a member that was removed from the group.
var errRemovedMember = errors.New("it was removed from the cluster")

// errDuplicate is the answer to a process if another process runs as the same member.
var errDuplicate = errors.New("another process runs as the same member")

// errEnded means that a peer looked like a duplicate, but its process has already
// exited. The member was only restarted.
var errEnded = errors.New("the process that called has ended")

// otherHistoryError means that a peer has another history, or belongs to another
// cluster.
type otherHistoryError struct{ own, peer greeting }

// Error describes the difference.
func (e *otherHistoryError) Error() string {
	if e.own.cluster != e.peer.cluster {
		return fmt.Sprintf("it is of cluster %s, this member of %s", e.peer.cluster, e.own.cluster)
	}
	return fmt.Sprintf("it is in epoch %d of the cluster, this member in %d", e.peer.epoch, e.own.epoch)
}

// behind reports whether the peer's history replaced this one.
func (e *otherHistoryError) behind() bool {
	return e.own.cluster == e.peer.cluster && e.own.epoch < e.peer.epoch
}

// ahead reports whether this history replaced the peer's history.
func (e *otherHistoryError) ahead() bool {
	return e.own.cluster == e.peer.cluster && e.own.epoch > e.peer.epoch
}

// checkSameHistory returns an error if two members may not talk to each other.
func (h greeting) checkSameHistory(peer greeting) error {
	if h.cluster != peer.cluster || h.epoch != peer.epoch && h.epoch != 0 && peer.epoch != 0 {
		return &otherHistoryError{own: h, peer: peer}
	}
	return nil
}

// greet sends h on a dialled connection, and returns the peer's greeting.
func (h greeting) greet(conn net.Conn, bound time.Duration, word string) (peer greeting, err error) {
	err = withDeadline(conn, bound, func() error {
		if err := writeLine(conn, h.words(word)...); err != nil {
			return err
		}
		line, err := readLine(conn)
		if err != nil {
			return err
		}
		if len(line) == 0 {
			return errBadGreeting
		}
		if peer, _, err = parseGreeting(line[1:]); err != nil {
			return err
		}
		switch line[0] {
		case removedWord:
			return errRemovedMember
		case twiceWord:
			_ = writeLine(conn, endingWord) // the caller stops this process in any case
			return errDuplicate
		}
		if err := h.checkSameHistory(peer); err != nil || line[0] == welcomeWord {
			return err
		}
		return errors.New("it refuses connections from this member")
	})
	return peer, err
}

// answer reads the peer's greeting on an accepted connection, and welcomes or refuses
// the peer. asked is true if the peer sent askingWord. Otherwise, refuse makes
// additional checks on a peer of the same history.
func (h greeting) answer(conn net.Conn, bound time.Duration, refuse func(peer greeting) error) (peer greeting, asked bool, err error) {
	err = withDeadline(conn, bound, func() error {
		line, err := readLine(conn)
		if err != nil {
			return err
		}
		var word string
		if peer, word, err = parseGreeting(line); err != nil {
			return err
		}
		asked = word == askingWord
		refused := h.checkSameHistory(peer)
		if refused == nil && !asked {
			refused = refuse(peer)
		}
		verdict := refusedWord
		switch {
		case refused == nil:
			verdict = welcomeWord
		case errors.Is(refused, errRemovedMember):
			verdict = removedWord
		case errors.Is(refused, errDuplicate):
			verdict = twiceWord
		}
		err = writeLine(conn, append([]string{verdict}, h.words(greetingWord)...)...)
		if verdict == twiceWord {
			// Require a reply as proof that the duplicate is alive. If this process was
			// suspended, the greeting may be from before a normal restart of the peer.
			if line, readErr := readLine(conn); readErr != nil || !slices.Equal(line, []string{endingWord}) {
				return fmt.Errorf("member %s: %w", peer.member, errEnded)
			}
		}
		return errors.Join(refused, err)
	})
	return peer, asked, err
}

func (h greeting) words(first string) []string {
	return []string{first, h.cluster, fmt.Sprint(h.epoch), h.member, h.run, fmt.Sprint(h.leaderSince), fmt.Sprint(h.refusedEpoch), fmt.Sprint(h.lastIndex)}
}

// withDeadline runs do, and limits the time for reading and writing on the connection.
func withDeadline(conn net.Conn, bound time.Duration, do func() error) error {
	if err := conn.SetDeadline(time.Now().Add(bound)); err != nil {
		return fmt.Errorf("greet: %w", err)
	}
	if err := do(); err != nil {
		return fmt.Errorf("greet: %w", err)
	}
	return wrap("greet", conn.SetDeadline(time.Time{}))
}

func writeLine(conn net.Conn, words ...string) error {
	_, err := io.WriteString(conn, strings.Join(words, " ")+"\n")
	return err
}

// readLine reads exactly one line. The bytes after it are for raft.
func readLine(conn net.Conn) ([]string, error) {
	var line []byte
	for one := make([]byte, 1); len(line) < greetingSize; {
		if _, err := io.ReadFull(conn, one); err != nil {
			return nil, err
		}
		if one[0] == '\n' {
			return strings.Fields(string(line)), nil
		}
		line = append(line, one[0])
	}
	return nil, errors.New("it is not a member: its first line is too long")
}

var errBadGreeting = errors.New("it did not send a member's greeting")

func parseGreeting(line []string) (h greeting, word string, err error) {
	if len(line) != 8 || line[0] != greetingWord && line[0] != askingWord {
		return h, "", errBadGreeting
	}
	h.cluster, h.member, h.run = line[1], line[3], line[4]
	for _, number := range []struct {
		to   *uint64
		text string
	}{{&h.epoch, line[2]}, {&h.leaderSince, line[5]}, {&h.refusedEpoch, line[6]}, {&h.lastIndex, line[7]}} {
		if *number.to, err = strconv.ParseUint(number.text, 10, 64); err != nil {
			return h, "", errBadGreeting
		}
	}
	return h, line[0], nil
}
