package conventions

import (
	"os/exec"
	"strings"
	"testing"
)

// sampleGate has three parts. The package b and lint fail unless $2 is "pass".
const sampleGate = `
. scripts/gate.sh
records=$1 verdict=$2
part_quick() {
	echo ran quick
	printf '%s\n' 'pass roster/a TestQuick' 'skip roster/a TestLong' 'skip roster/a TestSoak' >>"$ROSTER_RESULTS"
}
part_lint() { echo ran lint; [ $verdict = pass ]; }
part_long() {
	printf '%s\n' './a TestLong' './b TestLong' | not_yet_passed | sed 's/^/ran /'
	printf '%s\n' 'pass roster/a' 'pass roster/a TestLong' "$verdict roster/b" "$verdict roster/b TestLong" >>"$ROSTER_RESULTS"
	[ $verdict = pass ]
}
part quick; part lint; part long; summary`

func TestAGateContinuesWithWhatHasNotPassedAndCountsEachTestOnce(t *testing.T) {
	records := t.TempDir()
	for _, run := range []struct{ verdict, ran, counts string }{
		{"fail", "quick,lint,./a TestLong,./b TestLong", "2 passed, 2 failed, 1 skipped"},
		{"fail", "lint,./b TestLong", "2 passed, 2 failed, 1 skipped"},
		{"pass", "lint,./b TestLong", "3 passed, 0 failed, 1 skipped"},
		{"pass", "", "3 passed, 0 failed, 1 skipped"},
	} {
		gate := exec.Command("bash", "-uc", sampleGate, "gate", records, run.verdict)
		gate.Dir = root
		out, err := gate.CombinedOutput()
		var ran []string
		for line := range strings.Lines(string(out)) {
			if what, ok := strings.CutPrefix(strings.TrimSpace(line), "ran "); ok {
				ran = append(ran, what)
			}
		}
		if passed := err == nil; passed != (run.verdict == "pass") {
			t.Errorf("%+v: the gate ended with %v", run, err)
		}
		if strings.Join(ran, ",") != run.ran || !strings.HasSuffix(string(out), "\n"+run.counts+"\n") {
			t.Errorf("%+v:\n%s", run, out)
		}
	}
}
