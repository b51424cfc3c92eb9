package setfile

import (
	"errors"
	"fmt"
	"hash/crc32"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	v1 "roster/proto/roster/v1"
)

func sampleCache() Content {
	return Content{
		Welcome: &v1.Welcome{ClusterId: "cluster-a", Cluster: "test", Epoch: 3, Members: []string{"127.0.0.1:1", "127.0.0.1:2"}},
		Set: &v1.AssignmentSet{Epoch: 1, Generation: 7, Assignments: []*v1.Assignment{
			{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING},
			{Service: "jmap", Wanted: v1.Wanted_WANTED_DRAINING, DrainTimeout: durationpb.New(time.Minute)},
		}},
	}
}

func TestTheCacheIsReadBack(t *testing.T) {
	for name, m := range map[string]Content{
		"nothing":    {},
		"a cluster":  {Welcome: sampleCache().Welcome},
		"everything": sampleCache(),
		"no service": {Welcome: sampleCache().Welcome, Set: &v1.AssignmentSet{Epoch: 1, Generation: 9, Empty: true}},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "set")
			if err := Write(path, m); err != nil {
				t.Fatal(err)
			}
			got, err := Read(path)
			if err != nil {
				t.Fatal(err)
			}
			if !proto.Equal(got.Welcome, m.Welcome) || !proto.Equal(got.Set, m.Set) {
				t.Fatalf("got %v %v, want %v %v", got.Welcome, got.Set, m.Welcome, m.Set)
			}
			if (got.Welcome == nil) != (m.Welcome == nil) || (got.Set == nil) != (m.Set == nil) {
				t.Fatal("nothing became an empty something")
			}
		})
	}
}

func TestEveryFlippedByteAndEveryTornFileIsNoticed(t *testing.T) {
	text, err := encode(sampleCache())
	if err != nil {
		t.Fatal(err)
	}
	for i := range text {
		flipped := append([]byte(nil), text...)
		flipped[i] ^= 1
		if m, err := decode(flipped); err == nil && !(proto.Equal(m.Set, sampleCache().Set) && proto.Equal(m.Welcome, sampleCache().Welcome)) {
			t.Fatalf("byte %d flipped: read as %v %v", i, m.Welcome, m.Set)
		}
		if _, err := decode(text[:i]); err == nil {
			t.Fatalf("torn after %d bytes: read without an error", i)
		}
	}
}

func TestAMissingFileIsAnEmptyCache(t *testing.T) {
	m, err := Read(filepath.Join(t.TempDir(), "set"))
	if err != nil || m.Welcome != nil || m.Set != nil {
		t.Fatalf("%v %v", m, err)
	}
}

// FuzzCache checks that no file content makes the reader panic, and that it
// never returns an empty set that is not marked as empty.
func FuzzCache(f *testing.F) {
	for _, m := range []Content{{}, {Welcome: sampleCache().Welcome}, sampleCache(), {Set: &v1.AssignmentSet{Generation: 1, Empty: true}}} {
		text, err := encode(m)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
		f.Add(text[:len(text)/2])
	}
	f.Add([]byte("roster agent 1 true true 00000000\n\n\n"))
	f.Add([]byte("roster agent 2\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		m, err := decode(text)
		if err != nil {
			if errors.Is(err, ErrDamaged) == errors.Is(err, errNewer) {
				t.Fatalf("error without its kind: %v", err)
			}
			return
		}
		if m.Set != nil && len(m.Set.GetAssignments()) == 0 && !m.Set.GetEmpty() {
			t.Fatal("an empty set that is not an order was read as one")
		}
		again, err := encode(m)
		if err != nil {
			t.Fatal(err)
		}
		back, err := decode(again)
		if err != nil || !proto.Equal(back.Set, m.Set) || !proto.Equal(back.Welcome, m.Welcome) {
			t.Fatalf("not the same after writing: %v", err)
		}
	})
}

func TestACacheOfANewerAgentIsNotCalledDamaged(t *testing.T) {
	body := `{"clusterId":"c","newField":1}` + "\n" + `{"generation":"4","assignments":[{"service":"imap","newField":{}}]}` + "\n{}\n"
	got, err := decode(fmt.Appendf(nil, "roster agent 1 true true %08x\n%s", crc32.Checksum([]byte(body), castagnoli), body))
	if err != nil || got.Welcome.GetClusterId() != "c" || got.Set.GetGeneration() != 4 || len(got.Set.GetAssignments()) != 1 {
		t.Errorf("with new fields: got %v, %v", got, err)
	}
	if _, err := decode([]byte("roster agent 2 sha256:00\n{}\n")); !errors.Is(err, errNewer) || errors.Is(err, ErrDamaged) {
		t.Errorf("with a new format: %v", err)
	}
}

func TestTheModeIsKeptInTheCache(t *testing.T) {
	path := filepath.Join(t.TempDir(), "set")
	m := sampleCache()
	m.Claimed = &v1.NodeClaims{Mode: v1.AgentMode_AGENT_MODE_OBSERVE}
	if err := Write(path, m); err != nil {
		t.Fatal(err)
	}
	got, err := Read(path)
	if err != nil || got.Claimed.GetMode() != v1.AgentMode_AGENT_MODE_OBSERVE {
		t.Fatalf("%v, %v", got.Claimed, err)
	}
}
