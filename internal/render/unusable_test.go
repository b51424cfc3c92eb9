package render

import (
	"testing"
	"time"

	"roster/internal/render/statsocket"
)

func TestAServerIsUnusableIfItStaysReadyAndDown(t *testing.T) {
	// Each letter is one look, half of unusableAfter after the last: HAProxy has the server as up, as down,
	// or as unchecked after a reload. At n it is down, and not ready.
	looks := map[string]bool{
		"ddd": true, "dddr": true, "drd": true, "nddd": true,
		"dd": false, "dddu": false, "ddudd": false, "drrr": false, "nnndd": false, "dddn": false,
	}
	for letters, want := range looks {
		var u Unusable
		var file File
		now := time.Unix(1, 0)
		for _, letter := range letters {
			node := Server{Node: "mail-1", Verdict: "ready", GetsClients: true}
			seen := statsocket.Server{Backend: "imap-tls", Name: "mail-1", Unchecked: letter == 'r'}
			if letter == 'd' || letter == 'n' {
				seen.Fault = "Layer4 timeout"
			}
			if letter == 'n' {
				node.Verdict = "sick"
			}
			file.ready = readyServers(&Config{Backends: []*Backend{{Name: "imap-tls", Service: "imap", Servers: []Server{node}}}})
			u.Observe(file, []statsocket.Server{seen}, now)
			now = now.Add(unusableAfter / 2)
		}
		if got := u.Servers(file); (len(got) == 1) != want {
			t.Errorf("%s: %v", letters, got)
		}
		if got := u.Servers(File{}); got != nil {
			t.Errorf("%s, and then a drain: %v", letters, got)
		}
	}
}

func TestOneFirewallIsOneCauseInAllOfHAProxysWords(t *testing.T) {
	var u Unusable
	var nodes []Server
	var seen []statsocket.Server
	for node, fault := range map[string]string{
		"mail-1": "Layer4 timeout", "mail-2": "Layer4 connection problem: Connection refused", "mail-3": "Layer7 timeout",
	} {
		nodes = append(nodes, Server{Node: node, Verdict: "ready", GetsClients: true})
		seen = append(seen, statsocket.Server{Backend: "imap", Name: node, Fault: fault})
	}
	file := File{ready: readyServers(&Config{Backends: []*Backend{{Name: "imap", Service: "imap", Servers: nodes}}})}
	u.Observe(file, seen, time.Unix(1, 0))
	u.Observe(file, seen, time.Unix(1, 0).Add(unusableAfter))
	if got := u.Servers(file); len(got) != 2 || len(got[0].GetNodes()) != 2 || got[1].GetNodes()[0] != "mail-3" {
		t.Errorf("the causes are %v", got)
	}
}
