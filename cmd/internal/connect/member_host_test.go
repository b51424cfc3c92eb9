package connect

import (
	"os"
	"testing"

	"roster/client/identity"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
	"roster/server/trust/authority"
)

func TestRootsContextReplacesOnlyTheEndedOneOfInit(t *testing.T) {
	data := t.TempDir()
	_, err := raftnode.Init(data, raftnode.InitOptions{
		ClusterName: "mail", MemberName: "m1", Address: "192.0.2.1:7401", RaftAddress: "192.0.2.1:7400", Profile: v1.TimingProfile_TIMING_PROFILE_LAN,
	})
	if err == nil {
		err = authority.Create(data, "mail", "m1", 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	admin, root, viewer := identity.In(authority.AdminFolder(data)), identity.In(authority.RootFolder(data)), identity.In(t.TempDir())
	want := func(when string, want identity.Files, own ...identity.Files) {
		t.Helper()
		known := Contexts{ClientConfig: &filev1.ClientConfig{}, Files: map[string]string{}}
		for _, f := range own {
			known.Contexts = append(known.Contexts, &filev1.Context{Name: "mail", Ca: f.CA, Cert: f.Cert, Key: f.Key})
		}
		known.addRoot(data)
		if got, err := known.Find("mail"); err != nil || filesOf(got) != want {
			t.Errorf("%s: got %v, %v", when, got, err)
		}
	}
	want("without a context", root)
	want("with a viewer's lost certificate", viewer, viewer)
	want("with the first admin", admin, admin)

	other := t.TempDir()
	if err := authority.Create(other, "mail", "m1", 0); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(authority.AdminFolder(data)); err != nil {
		t.Fatal(err)
	}
	want("after a new join", root, admin)
	if err := os.Rename(authority.AdminFolder(other), authority.AdminFolder(data)); err != nil {
		t.Fatal(err)
	}
	want("with another authority", root, admin)
}
