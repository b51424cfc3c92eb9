package render

import (
	"strings"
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
			_, silent = silence.observe(File{checked: []string{""}, mayEnd: []string{""}}, []statsocket.Server{server, c.other}, time.Unix(int64(i), 0))
		}
		if ends := len(silent) > 0; ends != c.ends {
			t.Errorf("%s: the sessions of %v end", name, silent)
		}
	}
}

func TestOnlySessionsThatConfirmNoMessageMayEnd(t *testing.T) {
	file, err := Named("haproxy")(inputOf(nodeOf(1, "", "imap:143", "pop3:110", "smtp-inbound:25")), allowing(Options{Socket: DefaultSocket}))
	if err != nil || len(file.mayEnd) != 1 || file.mayEnd[0] != "imap" {
		t.Errorf("those of %v may end: %v", file.mayEnd, err)
	}
}

func TestAServerWithASilentAgentIsAvoidedOnce(t *testing.T) {
	healthy := statsocket.Server{Backend: "smtp", Name: "other", Up: true}
	answers := statsocket.Server{Backend: "smtp", Up: true}
	frozen := statsocket.Server{Backend: "smtp", Up: true, AgentWait: 2 * time.Second}
	off := statsocket.Server{Backend: "smtp", Up: true, AgentWait: 500 * time.Millisecond}
	unchecked := statsocket.Server{Backend: "smtp:unchecked", Up: true, AgentWait: time.Minute}
	for name, c := range map[string]struct {
		// seen has the server in each second.
		seen  []statsocket.Server
		other statsocket.Server
		times int
	}{
		"frozen":                          {[]statsocket.Server{frozen}, healthy, 1},
		"off":                             {[]statsocket.Server{off, off, off}, healthy, 1},
		"a lost packet":                   {[]statsocket.Server{off, off, answers, off}, healthy, 0},
		"only the agent hangs":            {[]statsocket.Server{frozen, frozen, frozen, frozen}, healthy, 1},
		"it answered in between":          {[]statsocket.Server{frozen, answers, frozen}, healthy, 2},
		"no other server is up":           {[]statsocket.Server{frozen, frozen}, statsocket.Server{Backend: "smtp", Name: "other"}, 0},
		"all agents are silent":           {[]statsocket.Server{frozen, frozen}, statsocket.Server{Backend: "smtp", Name: "other", Up: true, AgentWait: time.Minute}, 0},
		"no check could bring it back up": {[]statsocket.Server{unchecked}, statsocket.Server{Backend: "smtp:unchecked", Name: "other", Up: true}, 0},
	} {
		var silence Silence
		times := 0
		for i, server := range c.seen {
			avoid, _ := silence.observe(File{checked: []string{"smtp"}}, []statsocket.Server{server, c.other}, time.Unix(int64(i), 0))
			times += len(avoid)
		}
		if times != c.times {
			t.Errorf("%s: it is avoided %d times, want %d", name, times, c.times)
		}
	}
}

func TestChecksAreRareOnlyWhereAgentsAndTheRendererWatch(t *testing.T) {
	const port = ":7410"
	for name, c := range map[string]struct {
		options Options
		// address is that of the second agent.
		address string
		rare    bool
	}{
		"both watch":           {Options{Socket: DefaultSocket}, port, true},
		"no socket":            {Options{}, port, false},
		"no renderer stays":    {Options{Socket: DefaultSocket, Once: true}, port, false},
		"an agent has no port": {Options{Socket: DefaultSocket}, "", false},
	} {
		first, second := nodeOf(1, "", "smtp-inbound:25"), nodeOf(2, "", "smtp-inbound:25")
		first.Claims.BalancerAddress = port
		second.Claims.BalancerAddress = c.address
		file, err := Named("haproxy")(inputOf(first, second), allowing(c.options))
		if err != nil || strings.Contains(string(file.Text), "inter 7500ms") != c.rare {
			t.Errorf("%s: %v\n%s", name, err, file.Text)
		}
	}
}
