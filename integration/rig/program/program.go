// Package program gives tests a Stalwart process: the project's fake, or the real
// program that ROSTER_TEST_STALWART names. It owns the config and the settings that an operator
// writes for Stalwart, and the PostgreSQL and Redis that the real program needs. It
// must not know Roster.
package program

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Versions that tests ask for.
const (
	// V1 is the newest series, and that of the fake unless a test asks for another version.
	V1 = "1.4.0"
	// V016 is the last version of 0.16, and PinnedBy050 the one that the guides of Roster 0.5.0 install.
	V016        = "0.16.27"
	PinnedBy050 = "0.16.18"
)

// Program is a Stalwart program.
type Program struct {
	Path, Version string
	isReal        bool
}

// Find returns the real program if the environment names one. Otherwise it builds the
// fake in a folder.
func Find(dir string) (Program, error) {
	path := os.Getenv("ROSTER_TEST_STALWART")
	if path != "" {
		return At(path)
	}
	path = filepath.Join(dir, "stalwart")
	if out, err := exec.Command("go", "build", "-o", path, "roster/integration/rig/fakestalwart/cmd/stalwart").CombinedOutput(); err != nil {
		return Program{}, fmt.Errorf("build the fake Stalwart: %w\n%s", err, out)
	}
	return Program{Path: path, Version: V1}, nil
}

// At returns the real program in a file.
func At(path string) (Program, error) {
	version, err := exec.Command(path, "--version").Output()
	if err != nil {
		return Program{}, fmt.Errorf("%s --version: %w", path, err)
	}
	return Program{path, strings.TrimSpace(string(version)), true}, nil
}

// Real reports whether this is the real program, which needs stores.
func (p Program) Real() bool { return p.isReal }

// Is016 reports whether it is of the series 0.16.
func (p Program) Is016() bool { return strings.HasPrefix(p.Version, "0.16.") }

func seriesOf(version string) string {
	parts := strings.Split(version, ".")
	if parts[0] == "0" {
		return parts[1]
	}
	return parts[0]
}

// As returns a program of a version, or p if that is empty. For the fake, it is a copy in a new folder.
// With a real program of another series, As skips the test.
func (p Program) As(t testing.TB, version string) Program {
	t.Helper()
	if version == "" || version == p.Version || p.Real() && seriesOf(version) == seriesOf(p.Version) {
		return p
	}
	if p.Real() {
		t.Skipf("ROSTER_TEST_STALWART is %s, and this is about %s", p.Version, version)
	}
	dir, err := os.MkdirTemp(filepath.Dir(p.Path), "")
	copied := Program{Path: filepath.Join(dir, "stalwart"), Version: version}
	if err == nil {
		// A file that this process has open for writing cannot be run while another test forks.
		const script = `chmod 755 "$0" && cp "$1" "$2" && printf '\nFAKE_VERSION=%s' "$3" >>"$2"`
		err = exec.Command("sh", "-c", script, dir, p.Path, copied.Path, version).Run()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return copied
}

// Install replaces a file with a copy of the program, as a package does. Processes of the old file continue.
func (p Program) Install(t testing.TB, file string) Program {
	t.Helper()
	if out, err := exec.Command("install", p.Path, file+".new").CombinedOutput(); err != nil {
		t.Fatalf("install %s: %v\n%s", file, err, out)
	}
	if err := os.Rename(file+".new", file); err != nil { // an agent must never see half a file
		t.Fatal(err)
	}
	p.Path = file
	return p
}

// Name returns this program's name for a property of 1.x, such as "MtaRoute.host".
func (p Program) Name(property string) string {
	_, name, _ := strings.Cut(property, ".")
	if !p.Is016() {
		return name
	}
	return cmp.Or(namesOf016[property], name)
}

var namesOf016 = map[string]string{
	"NetworkListener.implicitTls": "tlsImplicit", "MtaMilter.host": "hostname", "MtaRoute.host": "address",
	"MtaConnectionStrategy.localIps": "sourceIps", "MtaConnectionStrategy.localIp": "sourceIp",
}
