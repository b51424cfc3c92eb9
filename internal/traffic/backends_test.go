package traffic

import (
	"fmt"
	"strings"
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestWhichServersGetClients(t *testing.T) {
	for _, c := range []struct {
		words    string
		safeMode bool
		want     string
	}{
		{"ready starting draining free", false, "0"},
		{"sick ready ready", false, "1 2"},
		{"sick ready ready", true, "0 1 2"},
		{"sick failing ready", false, "0 1 2"},
		{"down ready", false, "1"},
		{"down ready", true, "0 1"},
	} {
		var got []string
		for _, s := range Backends(Cluster{Nodes: nodesOf(c.words), SafeMode: c.safeMode})[0].Servers {
			if s.Clients {
				got = append(got, s.Node)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v: %v get clients", c, got)
		}
	}
}

func TestABackendNeverMixesStores(t *testing.T) {
	topology := &v1.Topology{Pools: []*v1.Pool{{Name: "new", Services: []string{"imap"}}, {Name: "all", Services: []string{"imap"}}}}
	for _, c := range []struct{ words, pools, want string }{
		{"ready@a ready@a free@a free@b", "new all - -", "imap=012"},
		{"ready@a ready@b free@a", "all new -", "imap-new=1 imap-all=02"},
		{"ready@a ready@b ready@a", "all new -", "imap-new=1 imap-all=02"}, // a stand-in
		{"ready@a ready@b", "all -", "imap-all=0 imap-b=1"},
		{"ready@a ready@b", "all all", "imap-a=0 imap-b=1"},
		{"ready@local ready@local", "all all", "imap-0=0 imap-1=1"},
		{"ready@local free@local", "all -", "imap=0"},
		{"ready@new ready@b ready@c", "all all new", "imap-new=2 imap-new-2=0 imap-b=1"},
		{"free@a free@a", "- -", "imap=01"},
		{"free@a free@b", "- -", ""},
	} {
		nodes := nodesOf(c.words)
		for i, pool := range strings.Fields(c.pools) {
			if pool != "-" {
				nodes[i].Assignments[0].Pool = pool
			}
		}
		var got []string
		for _, b := range Backends(Cluster{Nodes: nodes, Topology: topology}) {
			text := fmt.Sprint(b.Name, "=")
			for _, s := range b.Servers {
				text += s.Node
			}
			got = append(got, text)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
