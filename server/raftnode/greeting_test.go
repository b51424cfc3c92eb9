package raftnode

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	storev1 "roster/proto/roster/store/v1"
)

// exchangeGreetings lets two members greet each other.
func exchangeGreetings(t *testing.T, dials, accepts greeting) (dialed, accepted error) {
	t.Helper()
	a, b := net.Pipe()
	defer func() { _, _ = a.Close(), b.Close() }()
	answered := make(chan error, 1)
	go func() {
		_, _, err := accepts.answer(b, patience, func(peer greeting) error {
			if peer.member == "gone" {
				return fmt.Errorf("%s: %w", peer.member, errRemovedMember)
			}
			return nil
		})
		answered <- err
	}()
	_, dialed = dials.greet(a, patience, greetingWord)
	return dialed, <-answered
}

func TestOnlyMembersOfOneHistorySpeak(t *testing.T) {
	own := greeting{cluster: "c", epoch: 5, member: "m", run: "r"}
	for name, test := range map[string]struct {
		peer       greeting
		ok, behind bool
	}{
		"the same":                       {peer: greeting{cluster: "c", epoch: 5, member: "n", run: "s"}, ok: true},
		"one that does not know yet":     {peer: greeting{cluster: "c", member: "n", run: "s"}, ok: true},
		"a newer history":                {peer: greeting{cluster: "c", epoch: 6, member: "n", run: "s"}, behind: true},
		"an older history":               {peer: greeting{cluster: "c", epoch: 4, member: "n", run: "s"}},
		"another cluster":                {peer: greeting{cluster: "d", epoch: 5, member: "n", run: "s"}},
		"another cluster, later":         {peer: greeting{cluster: "d", epoch: 6, member: "n", run: "s"}},
		"another cluster, not known yet": {peer: greeting{cluster: "d", member: "n", run: "s"}},
	} {
		t.Run(name, func(t *testing.T) {
			dialed, accepted := exchangeGreetings(t, own, test.peer)
			if (dialed == nil) != test.ok || (accepted == nil) != test.ok {
				t.Errorf("dialled: %v, accepted: %v", dialed, accepted)
			}
			var other *otherHistoryError
			if !test.ok && (!errors.As(dialed, &other) || other.behind() != test.behind) {
				t.Errorf("whoever dialled was told %v", dialed)
			}
		})
	}
}

// A member that was suspended may read greetings of processes that have ended
// meanwhile.
func TestASecondProcessCountsOnlyIfItAnswersAgain(t *testing.T) {
	accepts, dials := greeting{cluster: "c", epoch: 5, member: "m", run: "r"}, greeting{cluster: "c", epoch: 5, member: "n", run: "s"}
	for name, test := range map[string]struct {
		call func(conn net.Conn)
		want error
	}{
		"it runs": {func(conn net.Conn) { _, _ = dials.greet(conn, patience, greetingWord) }, errDuplicate},
		"it has ended": {func(conn net.Conn) {
			_ = writeLine(conn, dials.words(greetingWord)...)
			_, _ = readLine(conn)
			_ = conn.Close()
		}, errEnded},
		"it ended before it was answered": {func(conn net.Conn) {
			_ = writeLine(conn, dials.words(greetingWord)...)
			_ = conn.Close()
		}, errEnded},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := net.Pipe()
			defer func() { _, _ = a.Close(), b.Close() }()
			go test.call(a)
			if _, _, err := accepts.answer(b, patience, func(greeting) error { return errDuplicate }); !errors.Is(err, test.want) {
				t.Errorf("%v, not %v", err, test.want)
			}
		})
	}
}

func TestARemovedMemberStopsWhenItComesBack(t *testing.T) {
	dialed, accepted := exchangeGreetings(t, greeting{cluster: "c", epoch: 5, member: "gone", run: "s"}, greeting{cluster: "c", epoch: 5, member: "m", run: "r"})
	wantError(t, dialed, errRemovedMember)
	wantError(t, accepted, errRemovedMember, "gone")

	c := newClusterOf(t, 4, nil)
	gone := c.follower()
	gone.kill()
	// The API also removes the member's record. Members that join in this test have
	// none, so write one first.
	c.onLeader(func(ctx context.Context, l *testMember) error {
		_, err := l.node.Propose(ctx, []*storev1.Envelope{putMember(gone.identity)})
		return err
	})
	c.remove(gone)
	c.onLeader(func(ctx context.Context, l *testMember) error {
		_, err := l.node.Propose(ctx, []*storev1.Envelope{{Command: &storev1.Command{Command: &storev1.Command_RemoveMember{
			RemoveMember: &storev1.RemoveMember{Id: gone.identity.ID},
		}}}})
		return err
	})
	// The member that removed it may still try to send it that entry. After a restart,
	// no member does.
	last := c.write("k", "0")
	for _, m := range c.live() {
		must(t, m.node.WaitApplied(ctxFor(t), last))
	}
	for _, m := range c.live() {
		must(t, m.halt())
		m.start()
		c.leader()
	}
	gone.start()
	wantError(t, gone.end(), ErrRemoved, "roster join", gone.dir)
	c.write("k", "1")
}

func putMember(i Identity) *storev1.Envelope {
	return &storev1.Envelope{Command: &storev1.Command{Command: &storev1.Command_PutMember{PutMember: &storev1.PutMember{Member: i.record("")}}}}
}

func TestAMalformedGreetingIsRefused(t *testing.T) {
	own := greeting{cluster: "c", epoch: 5, member: "m", run: "r"}
	nobody := func(greeting) error { return nil }
	for name, said := range map[string]string{
		"a browser":     "GET / HTTP/1.1\r\nHost: x\r\n\r\n",
		"gRPC":          "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
		"nothing":       "\n",
		"no epoch":      greetingWord + " c 5\n",
		"a word":        greetingWord + " c five m r 0 0\n",
		"a long line":   strings.Repeat("x", 1<<12),
		"half and gone": greetingWord,
	} {
		t.Run(name, func(t *testing.T) {
			a, b := net.Pipe()
			go func() {
				_, _ = io.WriteString(a, said)
				_ = a.Close()
			}()
			if _, _, err := own.answer(b, patience, nobody); err == nil {
				t.Error("it was let in")
			}
			_ = b.Close()
		})
	}
	a, b := net.Pipe()
	defer func() { _, _ = a.Close(), b.Close() }()
	if _, _, err := own.answer(b, 10*time.Millisecond, nobody); err == nil {
		t.Error("whoever says nothing was let in")
	}
}

func TestAMemberFileWithoutAnEpochUsesThatOfTheState(t *testing.T) {
	c := newClusterOf(t, 3, nil)
	c.write("k", "1")
	for _, m := range c.members {
		must(t, m.halt())
		m.identity.Epoch = 0
		must(t, m.identity.write(m.dir))
	}
	for _, m := range c.members {
		m.start()
	}
	last := c.write("k", "2")
	for _, m := range c.members {
		must(t, m.node.WaitApplied(ctxFor(t), last))
		eventually(t, "the epoch is kept", func() bool {
			kept, err := Load(m.dir)
			return err == nil && kept.Epoch != 0 && kept.Epoch == m.node.ownGreeting().epoch
		})
	}
}
