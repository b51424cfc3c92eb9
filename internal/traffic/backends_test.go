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

func TestADrainRenamesNoBackend(t *testing.T) {
	all, imap := &v1.Pool_All{All: true}, []string{"imap"}
	for _, c := range []struct {
		words, in string
		pools     []*v1.Pool
		want      string
	}{
		{"ready@a free@b", "one", []*v1.Pool{{Name: "one", Nodes: []string{"0"}}, {Name: "two", Nodes: []string{"1"}}}, "imap-one imap-two"},
		{"ready@a free@b", "two", []*v1.Pool{{Name: "one", Exclude: []string{"0"}}, {Name: "two"}}, "imap-one imap-two"},
		{"ready@local free@local", "one", []*v1.Pool{{Name: "one", Size: all}}, "imap-0 imap-1"},
		{"ready@a free@b", "one", []*v1.Pool{{Name: "one"}}, "imap"}, // a spare
		{"ready@a free@b", "one", []*v1.Pool{{Name: "one", Size: all, Where: map[string]*v1.LabelValues{"id": {Values: []string{"0"}}}}}, "imap"},
	} {
		nodes := nodesOf(c.words)
		nodes[0].Assignments[0].Pool, nodes[1].Settings = c.in, &v1.NodeSettings{Drain: &v1.NodeDrain{}}
		for _, p := range c.pools {
			p.Services = imap
		}
		var got []string
		for _, b := range Backends(Cluster{Nodes: nodes, Topology: &v1.Topology{Pools: c.pools}}) {
			got = append(got, b.Name)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v: got %v", c, got)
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
