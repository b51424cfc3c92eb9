package traffic

import (
	"fmt"
	"strings"
	"testing"

	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestADrainRenamesNoBackend(t *testing.T) {
	all, imap := &v1.Pool_All{All: true}, []string{"imap"}
	for _, c := range []struct {
		words, in string
		pools     []*v1.Pool
		want      string
	}{
		{"ready@a free@b", "one", []*v1.Pool{{Name: "one", Nodes: []string{"0"}}, {Name: "two", Nodes: []string{"1"}}}, "imap-one imap-two"},
		{"ready@a free@b", "one", []*v1.Pool{{Name: "one", Nodes: []string{"0"}}, {Name: "two", Nodes: []string{"[1-3]"}}}, "imap-one imap-two"},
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
		for _, b := range New(Cluster{Nodes: nodes, Topology: &v1.Topology{Pools: c.pools}}).Answer().GetBackends() {
			got = append(got, b.GetName())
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
		{"ready@a unplaced@b unplaced@a", "all - -", "imap=0"},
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
		for _, b := range New(Cluster{Nodes: nodes, Topology: topology}).Answer().GetBackends() {
			text := fmt.Sprint(b.GetName(), "=")
			for _, s := range b.GetServers() {
				text += s.GetNode()
			}
			got = append(got, text)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestNoNameEndsWhenAStoreComesOrGoes(t *testing.T) {
	topology := &v1.Topology{Pools: []*v1.Pool{{Name: "one", Services: []string{"imap"}}, {Name: "two", Services: []string{"imap"}}}}
	for _, c := range []struct {
		words, pools string
		former       *storev1.FormerPlace
		want         string
	}{
		{"ready@x ready@a ready@a", "one one one", nil, "imap-x[] imap-a[imap]"},
		{"ready@a ready@b ready@b ready@x", "one two two two", nil, "imap-one[imap] imap-b[imap-two] imap-x[]"},
		{"ready@b free@a", "two", nil, "imap[imap-two]"}, // pool one has not started yet
		{"ready@a free@a", "two", nil, "imap[]"},
		{"ready@a ready@a free@b", "one two", nil, "imap[]"},
		{"ready@a", "one", &storev1.FormerPlace{Pool: "two", Store: "b"}, "imap-one[imap]"},
		{"ready@local", "one", &storev1.FormerPlace{Pool: "one", Store: "local", Node: "9"}, "imap-0[imap]"},
		{"ready@a", "one", &storev1.FormerPlace{Pool: "two", Store: "a"}, "imap[]"},
		{"ready@a", "one", &storev1.FormerPlace{Pool: "ended", Store: "b"}, "imap[]"},
		{"ready@a ready@a", "one two", &storev1.FormerPlace{Pool: "two", Store: "b"}, "imap[]"},
	} {
		cluster := Cluster{Nodes: nodesOf(c.words), Topology: topology}
		for i, pool := range strings.Fields(c.pools) {
			cluster.Nodes[i].Assignments[0].Pool = pool
		}
		if c.former != nil {
			c.former.Service, cluster.Former = "imap", []*storev1.FormerPlace{c.former}
		}
		var got []string
		for _, b := range New(cluster).Answer().GetBackends() {
			got = append(got, b.GetName()+fmt.Sprint(b.GetAliases()))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
