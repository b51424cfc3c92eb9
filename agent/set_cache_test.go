package agent

import (
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"testing"

	v1 "roster/proto/roster/v1"
)

func sampleCache() cache {
	return cache{
		welcome: &v1.Welcome{ClusterId: clusterA, Cluster: "test", Epoch: 3, Members: []string{"127.0.0.1:1", "127.0.0.1:2"}},
		set:     set(7, "imap", serving, "jmap", draining),
	}
}

func TestTheCacheIsReadBack(t *testing.T) {
	for name, m := range map[string]cache{
		"nothing":    {},
		"a cluster":  {welcome: sampleCache().welcome},
		"everything": sampleCache(),
		"no service": {welcome: sampleCache().welcome, set: set(9)},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "set")
			if err := writeCache(path, m); err != nil {
				t.Fatal(err)
			}
			got, err := readCache(path)
			if err != nil {
				t.Fatal(err)
			}
			if !same(got.welcome, m.welcome) || !same(got.set, m.set) {
				t.Fatalf("got %v %v, want %v %v", got.welcome, got.set, m.welcome, m.set)
			}
			if (got.welcome == nil) != (m.welcome == nil) || (got.set == nil) != (m.set == nil) {
				t.Fatal("nothing became an empty something")
			}
		})
	}
}

func TestEveryFlippedByteAndEveryTornFileIsNoticed(t *testing.T) {
	text, err := encodeCache(sampleCache())
	if err != nil {
		t.Fatal(err)
	}
	for i := range text {
		flipped := append([]byte(nil), text...)
		flipped[i] ^= 1
		if m, err := decodeCache(flipped); err == nil && !(same(m.set, sampleCache().set) && same(m.welcome, sampleCache().welcome)) {
			t.Fatalf("byte %d flipped: read as %v %v", i, m.welcome, m.set)
		}
		if _, err := decodeCache(text[:i]); err == nil {
			t.Fatalf("torn after %d bytes: read without an error", i)
		}
	}
}

func TestAMissingFileIsAnEmptyCache(t *testing.T) {
	m, err := readCache(filepath.Join(t.TempDir(), "set"))
	if err != nil || m.welcome != nil || m.set != nil {
		t.Fatalf("%v %v", m, err)
	}
}

func TestADamagedInstanceIDIsNotReplacedSilently(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "instance"), []byte("abc\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := openFolder(dir); err == nil {
		t.Fatal("opened")
	}
	if _, _, err := openFolder(dir); errors.Is(err, ErrFolderInUse) {
		t.Fatal("the lock was kept")
	}
}

// FuzzCache checks that no file content makes the reader panic, and that it
// never returns an empty set that is not marked as empty.
func FuzzCache(f *testing.F) {
	for _, m := range []cache{{}, {welcome: sampleCache().welcome}, sampleCache(), {set: set(1)}} {
		text, err := encodeCache(m)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
		f.Add(text[:len(text)/2])
	}
	f.Add([]byte("roster agent 1 true true 00000000\n\n\n"))
	f.Add([]byte("roster agent 2\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		m, err := decodeCache(text)
		if err != nil {
			if errors.Is(err, errCacheDamaged) == errors.Is(err, errCacheNewer) {
				t.Fatalf("error without its kind: %v", err)
			}
			return
		}
		if m.set != nil && len(m.set.GetAssignments()) == 0 && !m.set.GetEmpty() {
			t.Fatal("an empty set that is not an order was read as one")
		}
		again, err := encodeCache(m)
		if err != nil {
			t.Fatal(err)
		}
		back, err := decodeCache(again)
		if err != nil || !same(back.set, m.set) || !same(back.welcome, m.welcome) {
			t.Fatalf("not the same after writing: %v", err)
		}
	})
}

func TestACacheOfANewerAgentIsNotCalledDamaged(t *testing.T) {
	body := `{"clusterId":"c","newField":1}` + "\n" + `{"generation":"4","assignments":[{"service":"imap","newField":{}}]}` + "\n{}\n"
	got, err := decodeCache(fmt.Appendf(nil, "roster agent 1 true true %08x\n%s", crc32.Checksum([]byte(body), castagnoli), body))
	if err != nil || got.welcome.GetClusterId() != "c" || got.set.GetGeneration() != 4 || len(got.set.GetAssignments()) != 1 {
		t.Errorf("with new fields: got %v, %v", got, err)
	}
	if _, err := decodeCache([]byte("roster agent 2 sha256:00\n{}\n")); !errors.Is(err, errCacheNewer) || errors.Is(err, errCacheDamaged) {
		t.Errorf("with a new format: %v", err)
	}
}
