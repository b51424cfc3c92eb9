package check_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"roster/agent/health/check"
	"roster/integration/rig/await"
	"roster/integration/rig/loopback"
)

// watching runs a script as a check that is never due by itself. The script gets the path as $0.
func watching(t *testing.T, path, script string) (becomes func(check.Status, error)) {
	c := run(t, check.Config{Interval: time.Hour, Timeout: time.Hour, Command: []string{"sh", "-c", script + ` && echo "roster-watch $0"`, path}})
	return func(want check.Status, cause error) {
		t.Helper()
		if cause != nil {
			t.Fatal(cause)
		}
		await.Within(t, 30*time.Second, 20*time.Millisecond, "the check "+want.String(), func() error {
			if s := c.State(); s.Status != want {
				return fmt.Errorf("%+v", s)
			}
			return nil
		})
	}
}

func TestAChangeOfAWatchedFolderMakesTheCheckDue(t *testing.T) {
	t.Parallel() // it waits most of the time
	dir := t.TempDir()
	becomes := watching(t, dir, `test -d "$0"`)
	becomes(check.Works, nil)
	becomes(check.Fails, os.Remove(dir))
	becomes(check.Works, os.Mkdir(dir, 0o700))
}

func TestAWatchedSocketThatStopsGreetingFailsTheCheck(t *testing.T) {
	t.Parallel() // it waits most of the time
	path := filepath.Join(loopback.Dir(t), "socket")
	l, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	becomes := watching(t, path, `while test -e "$0.hangs"; do sleep 0.1; done`)
	conn, err := l.Accept()
	becomes(check.Works, err)
	_, err = io.WriteString(conn, "hello")
	becomes(check.Fails, errors.Join(err, conn.Close(), os.WriteFile(path+".hangs", nil, 0o600)))
	becomes(check.Works, os.Remove(path+".hangs"))
}
