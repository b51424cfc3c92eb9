package procfs

import (
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
)

// The kernel shows no environment, or a part of it, while a process loads a program.
func TestTheEnvironmentIsWholeWhileAProcessLoadsPrograms(t *testing.T) {
	const again = `exec sh -c "$0" "$0"`
	want := strings.Repeat("x", 40_000)
	t.Setenv("LONG", want)
	id := run(t, "sh", "-c", again, again)
	for i := range 1000 {
		if have := id.Environment("LONG"); have != want {
			t.Fatalf("read %d has %d of %d bytes", i, len(have), len(want))
		}
	}
}

func TestAnEmptyEnvironmentIsKnownWithoutWaiting(t *testing.T) {
	for want, argv := range map[bool][]string{true: {"env", "-i", "sleep", "1000"}, false: {"sleep", "1000"}} {
		id := run(t, argv...)
		await.True(t, time.Minute, "sleep runs", func() bool { return id.Runs([]string{"sleep"}) == nil })
		all, err := id.Variables()
		if s, _ := readStat(id.PID); err != nil || s.noEnvironment != want || (len(all) == 0) != want {
			t.Errorf("%s: %d variables, %+v, %v", argv, len(all), s, err)
		}
	}
}
