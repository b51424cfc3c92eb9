package v015

import (
	"flag"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	v1 "roster/proto/roster/v1"
)

var update = flag.Bool("update", false, "rewrite what the tests expect")

// Each txtar file has an operator's config, the services as name, port and TLS,
// and the expected config or error. Services after "closed" are not open.
func TestAConfigBecomesOneForRoster(t *testing.T) {
	paths, err := filepath.Glob("testdata/*.txtar")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no cases: %v", err)
	}
	for _, path := range paths {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".txtar"), func(t *testing.T) {
			archive, err := txtar.ParseFile(path)
			if err != nil {
				t.Fatal(err)
			}
			services, open := read(t, string(archive.Files[1].Data))
			got := transform(archive.Files[0].Data, services, open)
			if *update {
				archive.Files[2].Data = []byte(got)
				if err := os.WriteFile(path, txtar.Format(archive), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			if diff := cmp.Diff(string(archive.Files[2].Data), got); diff != "" {
				t.Fatal(diff)
			}
		})
	}
}

func transform(text []byte, services []*v1.ServiceClaim, open []string) string {
	s, err := parseSettings(text)
	if err == nil {
		s, err = s.forRoster(services, open, true)
	}
	if err != nil {
		return err.Error() + "\n"
	}
	s.set("config.local-keys", nil) // the value is long and almost always the same
	made, err := s.text()
	if err != nil {
		return err.Error() + "\n"
	}
	return made
}

func read(t *testing.T, text string) (services []*v1.ServiceClaim, open []string) {
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		s := &v1.ServiceClaim{Name: words[0]}
		if len(words) > 1 {
			port, err := strconv.ParseUint(words[1], 10, 16)
			if err != nil {
				t.Fatal(err)
			}
			s.Endpoints = []*v1.Endpoint{{Host: "10.0.0.11", Port: uint32(port), Tls: v1.Tls_TLS_STARTTLS}}
		}
		if strings.Contains(line, "implicit") {
			s.Endpoints[0].Tls = v1.Tls_TLS_IMPLICIT
		}
		if services = append(services, s); !strings.Contains(line, "closed") {
			open = append(open, s.Name)
		}
	}
	return services, open
}

// Changes from Stalwart's own web page must remain until the operator's file
// changes.
func TestChangesOfTheWebPageAreKept(t *testing.T) {
	path := filepath.Join(t.TempDir(), "stalwart.toml")
	start := func(source settings) settings {
		t.Helper()
		now := settings{"server.hostname": source["server.hostname"]}
		if err := refresh(path, source, now, os.Getuid(), os.Getgid()); err != nil {
			t.Fatal(err)
		}
		got, err := readSettings(path)
		if err != nil {
			t.Fatal(err)
		}
		return got
	}
	source := settings{"server.hostname": "mail-1.example.test"}
	changed := start(source)
	changed["certificate.new.cert"] = "abc"
	text, err := changed.text()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := start(source); got["certificate.new.cert"] != "abc" {
		t.Fatalf("the next start lost it: %v", got)
	}
	if got := start(settings{"server.hostname": "mail-2.example.test"}); got["certificate.new.cert"] != "" || got["server.hostname"] != "mail-2.example.test" {
		t.Fatalf("after a change of the operator's file: %v", got)
	}
}
