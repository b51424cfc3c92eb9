package doveconf

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"roster/agent/daemon/command"
	"roster/agent/host/hosttool"
)

func TestSettingsAreReadAgainWhenAnIncludedFileChanges(t *testing.T) {
	if !filepath.IsAbs(hosttool.Path("doveconf")) {
		t.Skip("Dovecot is not installed")
	}
	dir, runs := t.TempDir(), 0
	r := New(dir+"/main", func(ctx context.Context, argv ...string) (string, error) {
		runs++
		return hosttool.With(command.Runner{})(ctx, argv...)
	})
	main := "ssl = no\n!include_try *.conf\n"
	if installed, _ := r.Program(t.Context()); installed.Series != "2.3" {
		main = "dovecot_config_version = 2.4.1\ndovecot_storage_version = 2.4.1\n" + main
	}
	for _, step := range []struct{ file, text, want string }{
		{"main", main, "10"},
		{"a.conf", "mail_max_userip_connections = 3\n", "3"},
		{"a.conf", "protocol imap {\nmail_max_userip_connections = 4\n}\n", "4"},
	} {
		if err := os.WriteFile(filepath.Join(dir, step.file), []byte(step.text), 0o600); err != nil {
			t.Fatal(err)
		}
		runs = 0
		for range 2 {
			s, err := r.For(t.Context(), "protocol=imap")
			if got := s.Get("mail_max_userip_connections"); got != step.want || runs != 1 {
				t.Errorf("%+v: got %q after %d processes: %v", step, got, runs, err)
			}
		}
	}
}
