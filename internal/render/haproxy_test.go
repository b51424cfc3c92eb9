package render

import (
	"testing"
	"time"

	"roster/internal/render/statsocket"
)

func TestSessionsEndOnlyOnAHostThatIsSilent(t *testing.T) {
	healthy := statsocket.Server{Name: "other", Up: true}
	frozen := statsocket.Server{Failed: true, AgentWait: 3500 * time.Millisecond, Sessions: 1}
	off := statsocket.Server{Failed: true, AgentWait: 500 * time.Millisecond, Sessions: 1}
	for name, c := range map[string]struct {
		// seen has the server in each second.
		seen  []statsocket.Server
		other statsocket.Server
		ends  bool
	}{
		"frozen":                           {[]statsocket.Server{frozen, frozen, frozen}, healthy, true},
		"off":                              {[]statsocket.Server{off, off, off, off, off, off}, healthy, true},
		"off for a moment":                 {[]statsocket.Server{off, off, off}, healthy, false},
		"it answered in between":           {[]statsocket.Server{off, off, off, {Up: true}, off, off, off}, healthy, false},
		"a drain refuses the check":        {[]statsocket.Server{6: {Failed: true, Sessions: 1}}, healthy, false},
		"only the agent hangs":             {[]statsocket.Server{{Up: true, AgentWait: time.Minute, Sessions: 1}}, healthy, false},
		"the balancer reaches no node":     {[]statsocket.Server{frozen, frozen, frozen}, statsocket.Server{Name: "other", Failed: true}, false},
		"only another backend has servers": {[]statsocket.Server{frozen, frozen, frozen}, statsocket.Server{Backend: "pop3", Up: true}, false},
	} {
		var silence Silence
		var silent []statsocket.Server
		for i, server := range c.seen {
			silent = silence.observe([]statsocket.Server{server, c.other}, time.Unix(int64(i), 0))
		}
		if ends := len(silent) > 0; ends != c.ends {
			t.Errorf("%s: the sessions of %v end", name, silent)
		}
	}
}

func TestOnlySessionsThatConfirmNoMessageMayEnd(t *testing.T) {
	file, err := Named("haproxy")(inputOf(nodeOf(1, "", "imap:143", "pop3:110", "smtp-inbound:25")), Options{Socket: DefaultSocket})
	if err != nil || len(file.mayEnd) != 1 || file.mayEnd[0] != "imap" {
		t.Errorf("those of %v may end: %v", file.mayEnd, err)
	}
}
