package verify

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"

	"roster/internal/slice"
	"roster/internal/verify/mark"
	"roster/internal/verify/plan"
)

// marksOfOthers returns the marks that other runs may still need, and those that they have left.
func marksOfOthers() (needed, left []mark.Mark) {
	ended := exec.Command("true")
	must(0, ended.Run())
	running, killed, now := mark.NewAuthor(), mark.NewAuthor(), time.Now()
	killed.PID = ended.Process.Pid
	remote := killed
	remote.Host = "00000000"
	return []mark.Mark{running.New(now), remote.New(now)}, []mark.Mark{killed.New(now), remote.New(now.Add(-2 * mark.Lifetime))}
}

func TestItDeletesOnlyTestMessagesThatNoRunNeeds(t *testing.T) {
	for _, service := range []string{plan.IMAP, plan.JMAP, plan.POP3} {
		t.Run(service, func(t *testing.T) {
			s := newSite(t)
			s.add("a", &node{}, plan.MX, service)
			needed, left := marksOfOthers()
			s.store.put(inbox, []byte("Subject: "+mark.Subject+"\r\n\r\nunread"))
			s.store.put(inbox, []byte("Subject: kept\r\n\r\ntext"), imap.FlagDeleted)
			s.store.put(inbox, append([]byte("Subject: Fwd: "+left[0].String()+"\r\n\r\n"), left[0].Message(address, address)...))
			s.store.put(inbox, []byte(mark.Header+": yes\r\n\r\ntext"))
			for _, m := range needed {
				s.store.put(inbox, m.Message(address, address))
			}
			before := s.store.contents()
			late := s.author.New(time.Now())
			for _, m := range append(left, late) {
				s.store.put(inbox, m.Message(address, address))
			}
			s.expect()
			if after := s.store.contents(); !slices.Equal(before, after) {
				t.Errorf("before: %q\nafter: %q", before, after)
			}
		})
	}
}

func TestItDeletesOnlyTestFilesThatNoRunNeeds(t *testing.T) {
	s := newSite(t)
	s.add("a", &node{}, plan.WebDAV)
	needed, left := marksOfOthers()
	want := []string{"notes.txt", "roster-verify-notes.txt", needed[0].String() + ".txt", left[0].String() + ".txt.bak"}
	for _, name := range append(want, left[0].String()+".txt") {
		must(s.files.OpenFile(t.Context(), name, os.O_CREATE|os.O_WRONLY, 0o600)).Close()
	}
	s.expect()
	got := slice.Map(must(must(s.files.OpenFile(t.Context(), "/", os.O_RDONLY, 0)).Readdir(0)), fs.FileInfo.Name)
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestNoMailGoesToAnotherAddress(t *testing.T) {
	s := newSite(t)
	s.add("a", &node{})
	s.expect()
	s.mu.Lock()
	defer s.mu.Unlock()
	slices.Sort(s.envelopes)
	if want := []string{"<> <" + address + "> [NEVER]", "<" + address + "> <" + address + "> [NEVER]"}; !slices.Equal(s.envelopes, want) {
		t.Errorf("got %q, want %q", s.envelopes, want)
	}
}

func TestASecondRunLeavesTheMessagesOfTheFirst(t *testing.T) {
	s := newSite(t)
	s.add("a", &node{})
	s.config.Progress = func(string) { // a whole round runs between any two phases
		if round := must(s.newVerifier().Round(t.Context(), s)); Summarize(round).State != OK {
			t.Errorf("%v", round)
		}
	}
	s.expect()
	s.expectEmpty(s.store)
}

func TestAnInterruptedRoundDeletesItsMessages(t *testing.T) {
	s := newSite(t)
	ctx, interrupt := context.WithCancel(t.Context())
	stored := make(chan struct{})
	s.add("a", &node{deliver: func(text []byte) {
		interrupt()
		time.Sleep(200 * time.Millisecond) // the length of a delivery
		s.store.put(inbox, text)
		close(stored)
	}}, plan.MX, plan.IMAP)
	if _, err := s.Round(ctx, s); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	<-stored
	s.expectEmpty(s.store)
}
