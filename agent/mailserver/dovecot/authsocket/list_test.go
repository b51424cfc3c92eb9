package authsocket

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
)

const greeting = "VERSION\t1\t0\nSPID\t1\n"

// list answers one listing with a text. end is how the client's connection ended, unless the server hangs up.
func list(t *testing.T, text string, hangUp bool) (_ Answer, err, end error) {
	t.Helper()
	t.Chdir(t.TempDir()) // the path of a socket must be short
	const socket = "auth-userdb"
	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	ended := make(chan error, 1)
	go func() {
		conn, err := listener.Accept()
		if err != nil {
			ended <- err
			return
		}
		defer func() { _ = conn.Close() }()
		request := bufio.NewReader(conn)
		_, _ = request.ReadString('*')
		_, _ = request.ReadString('\n')
		_, err = io.WriteString(conn, text)
		if !hangUp {
			_, err = request.ReadByte()
		}
		ended <- err
	}()
	answer, err := New().List(t.Context(), socket)
	return answer, err, <-ended
}

func TestAListingIsReadOnlyAfterItsEnd(t *testing.T) {
	const annAndBob = greeting + "LIST\t1\tann\nLIST\t1\tbob\n"
	var long strings.Builder
	var all []string
	for i := range 2 * maxNames {
		all = append(all, fmt.Sprint("user", i))
		fmt.Fprintf(&long, "LIST\t1\t%s\n", all[i])
	}
	// A client that leaves unread data resets the connection.
	for name, c := range map[string]struct {
		text  string
		names []string
		end   error
	}{
		"it ends":                {annAndBob + "DONE\t1\t\n", []string{"ann", "bob"}, io.EOF},
		"it is empty":            {greeting + "DONE\t1\t\n", nil, io.EOF},
		"it is long":             {greeting + long.String(), all[:maxNames], syscall.ECONNRESET},
		"it stops within a name": {annAndBob + "LIST\t1\tca", []string{"ann", "bob"}, syscall.ECONNRESET},
	} {
		answer, err, end := list(t, c.text, false)
		if err != nil || !slices.Equal(answer.Names, c.names) || !errors.Is(end, c.end) {
			t.Errorf("%s: the names are %v (%v), and the connection ended with %v", name, answer.Names, err, end)
		}
	}
}

func TestAListingFailsIfDovecotLeavesBeforeTheFirstName(t *testing.T) {
	for _, text := range []string{"", greeting} {
		if _, err, _ := list(t, text, true); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("after %q: %v", text, err)
		}
	}
}
