package agent

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"roster/agent/check"
	filev1 "roster/proto/roster/file/v1"
)

func TestANewStalwartPasswordEndsTheBackoffOfItsCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, logins := t.TempDir(), 0
		file := filepath.Join(dir, "password")
		c, err := newCheck(&filev1.DaemonConfig{Stalwart: &filev1.StalwartConfig{PasswordFile: file}}, dir, nil, func(context.Context) error {
			logins++
			return check.ErrLogin
		})
		if err != nil {
			t.Fatal(err)
		}
		for i, password := range []string{"first", "second"} {
			if err := os.WriteFile(file, []byte(password), 0o600); err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), check.FirstBackoff/4)
			_ = c.Run(ctx) // it ends with the context
			cancel()
			if logins != i+1 {
				t.Fatalf("%d logins after the %s password, want one for each password", logins, password)
			}
		}
	})
}
