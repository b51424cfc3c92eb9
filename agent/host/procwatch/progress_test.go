package procwatch

import (
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/host/procfs"
	"roster/internal/node"
)

func TestAWaitLastsWhileThereIsProgress(t *testing.T) {
	for name, c := range map[string]struct {
		works, lasts time.Duration
		want         error
	}{
		"a hang":            {0, node.StartDeadline, ErrStalled},
		"work, then a hang": {100 * time.Second, 100*time.Second + node.StartDeadline, ErrStalled},
		"endless work":      {time.Hour, node.LongestStart, ErrTooLong},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			ctx, stop := whileProgressing(t.Context(), func() bool { return time.Since(began) <= c.works })
			defer stop()
			if <-ctx.Done(); time.Since(began) != c.lasts || !errors.Is(context.Cause(ctx), c.want) {
				t.Errorf("%s: ended after %s with %v", name, time.Since(began), context.Cause(ctx))
			}
		})
	}
}

// start runs a script, which gets a file as its input unless that is nil.
func start(t *testing.T, script string, input *os.File) procfs.ID {
	t.Helper()
	cmd := exec.Command("sh", "-c", script)
	if input != nil {
		cmd.Stdin = input
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	id, err := procfs.Find(cmd.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// connection returns both ends of a TCP connection, and their listener.
func connection(t *testing.T) (client, listener *os.File, server net.Conn) {
	t.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	c, err := net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr))
	if err != nil {
		t.Fatal(err)
	}
	server, accepted := l.Accept()
	client, err = c.File()
	listener, copied := l.File()
	if err := errors.Join(accepted, err, copied); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = errors.Join(l.Close(), c.Close(), server.Close(), client.Close(), listener.Close()) })
	return client, listener, server
}

func TestAnswersOfAStoreAreProgressAndSilenceIsNot(t *testing.T) {
	t.Parallel()
	client, _, store := connection(t)
	id := start(t, "exec sleep 600", client)
	var m Progress
	m.Advanced(id)
	for _, answers := range []bool{true, false} {
		if answers {
			_, _ = store.Write([]byte("row"))
		}
		if time.Sleep(lookEvery); m.Advanced(id) != answers {
			t.Errorf("the store answers: %t, and the progress differs", answers)
		}
	}
}

func TestComputingIsProgress(t *testing.T) {
	t.Parallel()
	id := start(t, "while :; do :; done", nil)
	ctx, cancel := context.WithCancel(t.Context())
	within, stop := WhileProgressing(ctx, id, cancel)
	defer stop()
	if <-within.Done(); !errors.Is(context.Cause(within), context.Canceled) {
		t.Error(context.Cause(within))
	}
}

func TestOnlyAListenerEndsAStart(t *testing.T) {
	client, listener, _ := connection(t)
	if Listens(start(t, "exec sleep 600", client)) || !Listens(start(t, "exec sleep 600", listener)) {
		t.Error("a connection counts as a listener, or a listener does not")
	}
}
