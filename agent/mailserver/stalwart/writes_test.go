package stalwart_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"roster/agent/health/check"
	"roster/integration/rig/fakestalwart"
	"roster/integration/rig/loopback"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/internal/health/checkpart"
)

var writeParts = []string{checkpart.StoreWrite, checkpart.MemoryWrite, checkpart.BlobWrite}

func (n *node) try(driver any, part string, attempt checkpart.Attempt) error {
	for _, p := range driver.(interface{ Parts() []checkpart.Part }).Parts() {
		if p.Name == part {
			return p.Try(n.Context(), attempt)
		}
	}
	return fmt.Errorf("there is no part %s", part)
}

// gives waits until a part has a result.
func (n *node) gives(driver any, part string, want error) {
	n.Helper()
	n.eventually(fmt.Sprintf("%s gives %v", part, want), func() error {
		if err := n.try(driver, part, checkpart.Attempt{}); !errors.Is(err, want) {
			return errors.Join(errors.New("another result"), err)
		}
		return nil
	})
}

func (n *node) must(err error) {
	n.Helper()
	if err != nil {
		n.Fatal(err)
	}
}

// The real Redis is shared, so this test does not run beside others.
func TestContractEachStoreThatTakesNoWritesFailsItsPart(t *testing.T) {
	require.Real(t)
	inEachSeries(t, func(t *testing.T) {
		for _, owner := range []string{"driver", "foreign"} {
			t.Run(owner, func(t *testing.T) {
				blobs, ports := filepath.Join(t.TempDir(), "blobs"), loopback.Ports(t, 2)
				n := newNode(t, specOf(t, claim("imap", ports[0]), claim("jmap", ports[1])), func(s settings) {
					if owner == "foreign" { // the other one logs in as the recovery administrator
						s.users("boss")
					}
					s.listener("imap", ports[0])
					s.listener("http", ports[1])
					s.update("x:InMemoryStore", program.Object{"@type": "Redis", "url": s.redis})
					s.update("x:BlobStore", program.Object{"@type": "FileSystem", "path": blobs})
				})
				d := n.driverOf(owner)
				if owner == "driver" {
					n.must(d.Set(t.Context(), imapOpen))
				}
				faults := map[string]func() (end func()){
					checkpart.StoreWrite:  func() func() { return n.lose(fakestalwart.DatabaseReadOnly) },
					checkpart.MemoryWrite: func() func() { return n.lose(fakestalwart.RedisFull) },
					checkpart.BlobWrite: func() func() {
						n.must(os.RemoveAll(blobs))
						write(t, blobs, "not a folder")
						return func() { n.must(os.Remove(blobs)) }
					},
				}
				for _, part := range writeParts {
					n.gives(d, part, nil)
					end := faults[part]()
					n.gives(d, part, check.ErrUnhealthy)
					n.works(d.(checker)) // reads do not show it
					n.gives(d, part, check.ErrUnhealthy)
					if err := n.try(d, part, checkpart.Attempt{Observes: true}); !errors.Is(err, checkpart.ErrNotTried) {
						t.Errorf("%s, while the agent observes: %v", part, err)
					}
					end()
					n.gives(d, part, nil)
				}
			})
		}
	})
}

func TestWritesKeepOneEntryInTheDatabase(t *testing.T) {
	require.Real(t)
	t.Parallel()
	const kind = "x:MemoryLookupKeyValue"
	n, _ := imapNode(t, func(s settings) { s.users("boss") })
	d := n.driver()
	n.set(d, imapOpen)
	n.works(d)
	for range 2 {
		for _, driver := range []any{d, d, n.open()} {
			n.must(n.try(driver, checkpart.StoreWrite, checkpart.Attempt{}))
		}
		entries := n.objects(kind)
		if len(entries) != 1 {
			t.Fatalf("the entries are %v", entries)
		}
		n.must(n.manage().Destroy(kind, entries[0]["id"].(string)))
	}
	n.gives(d, checkpart.MemoryWrite, checkpart.ErrNotTried)
	n.gives(d, checkpart.BlobWrite, checkpart.ErrNotTried)
	write(t, n.config.GetPasswordFile(), "another password\n")
	n.gives(d, checkpart.StoreWrite, checkpart.ErrNotTried)
	write(t, n.config.GetPasswordFile(), password)
}
