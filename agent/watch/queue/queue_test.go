package queue

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	v1 "roster/proto/roster/v1"
)

func line(id int, queue, address, reason string) string {
	return fmt.Sprintf(`{"queue_name":%q,"queue_id":"%d","arrival_time":%d,"recipients":[{"address":%q,"delay_reason":"%s"}]}`+"\n", queue, id, 1000+id, address, reason)
}

func TestASummaryHasTheMainDestinations(t *testing.T) {
	l, err := readListing(strings.NewReader(line(2, "deferred", "a@Dead.test", `new\u001b[2J\n`+strings.Repeat("x", 999)) + line(1, "deferred", "b@dead.test", "old") +
		line(3, "hold", "c@c.test", "") + line(4, "active", "d@d.test", "") + line(4, "deferred", "d@d.test", "") + line(5, "incoming", "e@e.test", "")))
	s := l.summary()
	if err != nil || s.GetMessages() != 5 || s.GetDeferred() != 2 || s.GetHeld() != 1 || s.GetOldestTime().GetSeconds() != 1001 || len(s.GetDestinations()) != mostDestinations {
		t.Fatal(s, err)
	}
	to := s.GetDestinations()[0]
	if why := to.GetLastError(); to.GetDomain() != "dead.test" || to.GetMessages() != 2 || !strings.HasPrefix(why, "new") || len(why) > mostText || strings.ContainsAny(why, "\x1b\n") {
		t.Fatal(to)
	}
	if _, err := readListing(strings.NewReader("Mail queue is empty")); err == nil {
		t.Error("text is not a listing")
	}
}

func TestOnlyTheTargetsOwnRefusalEndsAMove(t *testing.T) {
	for reason, want := range map[string]bool{
		"host 10.0.0.1[10.0.0.1] said: 454 4.7.1 <a@b>: Relay access denied (in reply to RCPT TO command)": true,
		"host 10.0.0.1[10.0.0.1] said: 550 5.1.2 Relay not allowed.":                                       true,
		"host mx.remote.test[192.0.2.1] said: 454 4.7.1 <a@b>: Relay access denied":                        false,
		"connect to 10.0.0.1[10.0.0.1]:25: Connection refused":                                             false,
	} {
		l, _ := readListing(strings.NewReader(line(1, "deferred", "a@b", reason)))
		if refusesAll(l, &v1.QueueMove{Host: "10.0.0.1"}) != want {
			t.Errorf("%s: not %v", reason, want)
		}
	}
}

func TestAQueueThatHasChangedIsListedAtOnceButNotWithoutEnd(t *testing.T) {
	now := time.Now()
	k := &Keeper{listedAt: now, listedAs: new(uint32(1))}
	if now = now.Add(time.Second); k.listIsDue(State{Queued: new(uint32(1))}, now) {
		t.Error("the same count is listed again")
	}
	listings := 0
	for i := range 3600 {
		if now = now.Add(time.Second); k.listIsDue(State{Queued: new(uint32(50 + i))}, now) {
			k.listedAt, listings = now, listings+1
		} else if i < earlyListings {
			t.Fatalf("change %d is not listed", i)
		}
	}
	if most := earlyListings + int(time.Hour/listEvery) + 1; listings > most {
		t.Errorf("%d listings in an hour, want at most %d", listings, most)
	}
}

func TestTheEntryIsOpenOnlyWhileMembersAskForIt(t *testing.T) {
	now, serving := time.Now(), State{Running: true, Open: true}
	asked := heard{time: now, sources: []*v1.QueueSource{{Node: "mail-3"}}}
	for name, c := range map[string]struct {
		state State
		heard heard
		later time.Duration
		want  int
	}{
		"asked":           {serving, asked, time.Second, 1},
		"not asked":       {serving, heard{time: now}, 0, 0},
		"without members": {serving, asked, entryLease + time.Second, 0},
		"in a drain":      {State{Running: true, Open: true, Drains: true}, asked, 0, 0},
		"stopped":         {State{Open: true}, asked, 0, 0},
	} {
		if got, _ := admitted(c.state, c.heard, func() string { return "" }, now.Add(c.later)); len(got) != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestAMoveFailsWhenOnlyMessagesAreLeftThatStay(t *testing.T) {
	now := time.Now()
	l, _ := readListing(strings.NewReader(line(1, "maildrop", "a@b", "") + line(2, "deferred", "a@b", "") +
		`{"queue_name":"hold","queue_id":"3","forced_expire":true}` + fmt.Sprintf(`{"queue_name":"maildrop","queue_id":"4","arrival_time":%d}`, now.Unix())))
	stays := countStays(l.entries, func(e entry) *Stay { return e.stuck(now) })
	if len(stays) != 2 || stays[0].GetCause() != Option || stays[1].GetCause() != Pickup || stays[1].GetIds()[0] != "1" {
		t.Fatal(stays)
	}
	for left, want := range map[uint32]v1.QueueMoveState{2: failed, 3: running} {
		m := &move{progress: &v1.QueueMoveProgress{Left: left, Stays: stays}, pace: pace{advanced: now}, stuck: sureAfter}
		if got := m.judge(l); got != want {
			t.Errorf("with %d left: %v", left, got)
		}
	}
}

func TestCommandsFlushAndMoveAQueue(t *testing.T) {
	dir := t.TempDir()
	k := New(Config{
		Runner: command.Runner{Spec: daemon.Spec{Dir: dir}}, Logger: slog.New(slog.DiscardHandler),
		Flush: []string{"sh", "-c", "echo flush >>ran"}, Move: []string{"sh", "-c", `echo $ROSTER_TO_HOST:$ROSTER_TO_PORT >>ran; test $ROSTER_TO_NODE = good`},
	})
	ran := func(want string) {
		t.Helper()
		text, _ := os.ReadFile(filepath.Join(dir, "ran"))
		if _ = os.Remove(filepath.Join(dir, "ran")); string(text) != want {
			t.Fatalf("%q ran, want %q", text, want)
		}
	}
	full := State{Running: true, Queued: new(uint32(7))}
	k.flush(t.Context(), full)
	ran("")
	full.Drains = true
	k.flush(t.Context(), full)
	k.flush(t.Context(), full)
	ran("flush\n")
	k.flushedAt = time.Now().Add(-time.Minute)
	k.flush(t.Context(), full)
	ran("flush\n")

	rounds := func(s State, order *v1.QueueMove, want v1.QueueMoveState) {
		t.Helper()
		for range sureAfter {
			k.followOrder(t.Context(), s, order)
		}
		if p := k.move.reported(); p.GetState() != want {
			t.Fatal(p)
		}
	}
	rounds(State{Running: true, Open: true, Serves: true}, &v1.QueueMove{Id: 1, To: "good"}, v1.QueueMoveState_QUEUE_MOVE_STATE_FAILED)
	rounds(State{Running: true, Frozen: "work"}, &v1.QueueMove{Id: 2, To: "good"}, v1.QueueMoveState_QUEUE_MOVE_STATE_RUNNING)
	ran("")
	rounds(full, &v1.QueueMove{Id: 3, To: "bad", Host: "h", Port: 25}, v1.QueueMoveState_QUEUE_MOVE_STATE_FAILED)
	ran("h:25\n")
	order := &v1.QueueMove{Id: 4, To: "good"}
	rounds(full, order, v1.QueueMoveState_QUEUE_MOVE_STATE_RUNNING)
	advanced := k.move.pace.advanced
	rounds(State{Running: true, Queued: new(uint32(8))}, order, v1.QueueMoveState_QUEUE_MOVE_STATE_RUNNING)
	if rounds(full, order, v1.QueueMoveState_QUEUE_MOVE_STATE_RUNNING); !k.move.pace.advanced.Equal(advanced) {
		t.Error("a count that wavers keeps a move going")
	}
	rounds(State{Running: true}, order, v1.QueueMoveState_QUEUE_MOVE_STATE_RUNNING) // unknown is not empty
	rounds(State{Running: true, Queued: new(uint32)}, order, v1.QueueMoveState_QUEUE_MOVE_STATE_DONE)
}

func TestTheSummaryOfAnEmptiedQueueEndsWithItsCount(t *testing.T) {
	c := Config{List: []string{"true"}}
	c.Runner.Spec.Dir = t.TempDir()
	k := New(c)
	k.summary = &v1.QueueSummary{Messages: 50}
	for _, count := range []uint32{50, 0} {
		if k.summarize(t.Context(), State{Running: true, Queued: &count}); k.summary.GetMessages() != count {
			t.Errorf("with a count of %d, the summary is %v", count, k.summary)
		}
	}
}
