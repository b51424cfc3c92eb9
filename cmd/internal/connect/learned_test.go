package connect

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	filev1 "roster/proto/roster/file/v1"
)

const m1, m2, m3, tunnel = "m1:7401", "m2:7401", "m3:7401", "127.0.0.1:9000"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func load(t *testing.T) *filev1.Context {
	t.Helper()
	known, err := LoadContexts()
	must(t, err)
	c, err := known.Find("learning")
	must(t, err)
	return c
}

func TestAContextFollowsTheReplacementOfAllMembers(t *testing.T) {
	for name, c := range map[string]struct {
		given, comment       string
		wantOwn, wantLearned []string
	}{
		"Roster wrote the file":           {given: m1, wantOwn: []string{m3}},
		"a person wrote the file":         {given: m1, comment: "# ask Ann\n", wantOwn: []string{m1}, wantLearned: []string{m3}},
		"it reaches them through a proxy": {given: tunnel, wantOwn: []string{tunnel}, wantLearned: []string{m3}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("XDG_CONFIG_HOME", t.TempDir())
			path, err := UserFile()
			must(t, err)
			must(t, SaveContext(path, &filev1.Context{Name: "learning", Members: []string{c.given}}))
			text, err := os.ReadFile(path)
			must(t, err)
			must(t, os.WriteFile(path, append(text, c.comment...), 0o600))

			atStart := load(t)
			for _, members := range [][]string{{m1, m2}, {m2}, {m2, m3}, {m3}} {
				must(t, Learn(atStart, members))
			}
			if now := load(t); !slices.Equal(now.GetMembers(), c.wantOwn) || !slices.Equal(Learned(now), c.wantLearned) {
				t.Errorf("the context has %v, and has learned %v", now.GetMembers(), Learned(now))
			}
		})
	}
}

func TestLearnedMembersBelongToTheirAddressesAndAuthority(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	must(t, Learn(&filev1.Context{Members: []string{m1, m2}, Ca: "a.pem"}, []string{m3}))
	if got := Learned(&filev1.Context{Members: []string{m2, m1}, Ca: "a.pem"}); !slices.Equal(got, []string{m3}) {
		t.Errorf("the same flags have %v", got)
	}
	for _, other := range []*filev1.Context{{Members: []string{m1}, Ca: "a.pem"}, {Members: []string{m1, m2}, Ca: "b.pem"}} {
		if got := Learned(other); got != nil {
			t.Errorf("%v has %v", other, got)
		}
	}
}

func TestAServiceWithoutAHomeKeepsTheMembersBesideItsCertificate(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", "")
	t.Setenv("HOME", "")
	dir := t.TempDir()
	flags := &filev1.Context{Members: []string{m1}, Cert: filepath.Join(dir, "certificate.pem")}
	must(t, os.WriteFile(filepath.Join(dir, learnedFile), []byte("[{ damaged"), 0o600))
	must(t, Learn(flags, []string{m2}))
	if got := Learned(flags); !slices.Equal(got, []string{m2}) {
		t.Errorf("the service has %v", got)
	}
}
