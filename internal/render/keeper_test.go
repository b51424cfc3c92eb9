package render

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"roster/internal/render/statsocket"
)

func TestAReloadSoonAfterAnotherIsRepeatedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file, log := filepath.Join(t.TempDir(), "cfg"), filepath.Join(t.TempDir(), "reloads")
		keeper := Keeper{Target: Target{Path: file, Reload: "cat " + file + " >>" + log}}
		for i, step := range []struct {
			after          time.Duration
			text, reloaded string
		}{
			{0, "a", "a"},
			{time.Minute, "a", "a"},
			{0, "b", "ab"},
			{time.Second, "c", "abc"},
			{time.Second, "c", "abc"},
			{reloadTakes, "c", "abcc"},
			{time.Minute, "c", "abcc"},
		} {
			time.Sleep(step.after)
			_, err := keeper.Install(t.Context(), File{Text: []byte(step.text)})
			if got, _ := os.ReadFile(log); err != nil || string(got) != step.reloaded {
				t.Fatalf("step %d: the program has read %q: %v", i, got, err)
			}
		}
	})
}

func TestAnHAProxyThatWasStoppedIsNotStartedAgain(t *testing.T) {
	dir := t.TempDir()
	socket, file, log := filepath.Join(dir, "s"), filepath.Join(dir, "cfg"), filepath.Join(dir, "reloads")
	// Like the socket that HAProxy leaves behind, a plain file refuses connections.
	if err := errors.Join(os.WriteFile(socket, nil, 0o600), os.WriteFile(file, []byte("a"), 0o600)); err != nil {
		t.Fatal(err)
	}
	keeper := Keeper{Target: Target{Path: file, Reload: "echo >>" + log}}
	_, err := keeper.Install(t.Context(), File{Text: []byte("a"), socket: statsocket.Socket(socket), version: "v"})
	if reloads, _ := os.ReadFile(log); !errors.Is(err, ErrNotRunning) || len(reloads) > 0 {
		t.Errorf("%d reloads: %v", len(reloads), err)
	}
}

// The operator's own file has no such socket, so a first reload that HAProxy refuses leaves none.
func TestAMissingSocketIsAFailureAndTheReloadIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		log, file := filepath.Join(dir, "reloads"), File{Text: []byte("a"), socket: statsocket.Socket(filepath.Join(dir, "s")), version: "v"}
		keeper := Keeper{Target: Target{Path: filepath.Join(dir, "cfg"), Reload: "echo >>" + log}}
		for want := 1; want <= 2; want++ {
			_, err := keeper.Install(t.Context(), file)
			if reloads, _ := os.ReadFile(log); !errors.Is(err, ErrNotRunning) || len(reloads) != want {
				t.Errorf("%d reloads, want %d: %v", len(reloads), want, err)
			}
		}
	})
}
