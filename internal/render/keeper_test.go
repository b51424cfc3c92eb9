package render

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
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
