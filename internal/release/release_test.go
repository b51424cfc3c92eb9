package release

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/require"
)

func run(t *testing.T, dir, script string) string {
	t.Helper()
	cmd := exec.Command("bash", "-ec", script)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "TZ=Asia/Tokyo", "GOFLAGS=-trimpath", "GIT_CONFIG_GLOBAL="+os.DevNull, "GIT_COMMITTER_DATE=2027-01-05T10:30:00+01:00",
		"GIT_AUTHOR_NAME=a", "GIT_AUTHOR_EMAIL=a@example.org", "GIT_COMMITTER_NAME=a", "GIT_COMMITTER_EMAIL=a@example.org")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

// smallRepository has two commits with this package, the scripts, and a program that prints its version.
const smallRepository = `
mkdir -p "$to"/{scripts,internal/release}
cp scripts/{version,commit}.sh "$to/scripts"
cp internal/release/{release.go,source.go,releases.txt} "$to/internal/release"
cp .gitattributes "$to"
cd "$to"
echo '$Format:%H %ct$' >internal/release/exported.txt
printf 'module roster\ngo 1.26.0\n' >go.mod
echo 'package main; import "roster/internal/release"; func main() { println(release.ThisSource().Version()) }' >main.go
git init -q; git add .; git commit -qm first; git commit -qm second --allow-empty
git rev-parse HEAD`

func TestTheScriptAndGoBuildNameTheSameVersionInEveryKindOfTree(t *testing.T) {
	require.Real(t)
	dir := t.TempDir()
	commit := run(t, "../..", "to='"+dir+"/origin'"+smallRepository)
	known := Newest().Version + "+20270105093000.g" + commit[:7]
	for _, c := range []struct{ name, create, want string }{
		{"clone", "git clone -q ../origin .", known},
		{"shallow", `git clone -q --depth 1 "file://$PWD/../origin" .`, known},
		{"modified", "git clone -q ../origin .; echo >>main.go", known + ".modified"},
		{"exported", "git -C ../origin archive HEAD | tar -x", known},
		{"copied", "cp -r ../origin/* .", Newest().Version + "+0.unknown"},
	} {
		run(t, dir, "mkdir "+c.name+"; cd "+c.name+"; "+c.create)
		for _, command := range []string{"scripts/version.sh", "go build -o ../program .; ../program"} {
			if got := run(t, filepath.Join(dir, c.name), command); got != c.want {
				t.Errorf("%s, %s: %s, want %s", c.name, command, got, c.want)
			}
		}
	}
}

func TestPackageManagersSortBuildsBetweenReleases(t *testing.T) {
	require.Real(t)
	at := time.Date(2027, 1, 5, 9, 30, 0, 0, time.UTC)
	var major, minor, patch int
	if _, err := fmt.Sscanf(Newest().Version, "%d.%d.%d", &major, &minor, &patch); err != nil {
		t.Fatal(err)
	}
	nextPatch := fmt.Sprintf("%d.%d.%d", major, minor, patch+1)
	sorted := []string{
		"0.0.0+20261226000000.g7bd8423",
		Newest().Version,
		Source{}.Version(),
		Source{Commit: "fffffff", Time: at}.Version(),
		Source{Commit: "fffffff", Time: at, Modified: true}.Version(),
		Source{Commit: "0000000", Time: at.Add(time.Second)}.Version(),
		nextPatch,
	}
	for program, before := range map[string]string{
		"dpkg": `dpkg --compare-versions "$1" lt "$2"`,
		"rpm":  `[ "$(rpm --eval "%{lua:print(rpm.vercmp('$1', '$2'))}")" = -1 ]`,
	} {
		t.Run(program, func(t *testing.T) {
			if _, err := exec.LookPath(program); err != nil {
				t.Skip(err)
			}
			for i := range len(sorted) - 1 {
				if out, err := exec.Command("sh", "-c", before, "sh", sorted[i], sorted[i+1]).CombinedOutput(); err != nil {
					t.Errorf("%s does not come before %s: %v %s", sorted[i], sorted[i+1], err, out)
				}
			}
		})
	}
}

func TestEachReleaseHasItsFixturesAndItsChangelog(t *testing.T) {
	changelog, err := os.ReadFile("../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range All() {
		if _, err := os.Stat(fmt.Sprint("../../testdata/schema", r.Schema)); err != nil {
			t.Errorf("%v; fix: run scripts/freeze.sh", err)
		}
		if !strings.Contains(string(changelog), "\n## "+r.Version+"\n") {
			t.Errorf("CHANGELOG.md has no section for %s", r.Version)
		}
	}
}
