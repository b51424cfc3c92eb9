package postconf

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"roster/agent/daemon/command"
	"roster/agent/host/hosttool"
)

const master = `smtp inet n - n - 1 postscreen
smtpd pass - - n - - smtpd -o myhostname=mx.test
587 inet n - n - - smtpd -o { myhostname = $users }
127.0.0.1:587 inet n - n - - smtpd -o myhostname=local.test
`

// write dates the file back, since postconf waits for a file that has just changed.
func write(t *testing.T, path, text string) {
	t.Helper()
	if err := errors.Join(os.WriteFile(path, []byte(text), 0o644), os.Chtimes(path, time.Time{}, time.Unix(1, 0))); err != nil {
		t.Fatal(err)
	}
}

func TestAPortHasTheOptionsOfItsServiceAndIsReadOnce(t *testing.T) {
	if !filepath.IsAbs(hosttool.Path("postconf")) {
		t.Skip("Postfix is not installed")
	}
	runs := 0
	r := New(t.TempDir(), func(ctx context.Context, argv ...string) (string, error) {
		runs++
		return hosttool.With(command.Runner{})(ctx, argv...)
	})
	expect := func(host string, port uint32, program, helo string) {
		t.Helper()
		p, err := r.At(t.Context(), host, port)
		if got := p.Values["smtp_helo_name"]; err != nil || p.Program != program || got != helo {
			t.Errorf("%s:%d has %q and %q: %v", host, port, p.Program, got, err)
		}
	}
	write(t, r.Files()[0], "myhostname = main.test\nusers = users.test\n")
	write(t, r.Files()[1], master)
	for range 2 {
		runs = 0
		expect("192.0.2.1", 25, "postscreen", "mx.test")
		expect("mail.test", 587, "smtpd", "users.test")
		expect("127.0.0.1", 587, "smtpd", "local.test")
		expect("", 26, "", "main.test")
	}
	if runs > 0 {
		t.Errorf("the second round started %d processes", runs)
	}
	write(t, r.Files()[0], "users = new.test\n")
	expect("", 587, "smtpd", "new.test")
}
