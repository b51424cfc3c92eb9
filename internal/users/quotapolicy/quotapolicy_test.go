package quotapolicy

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

const (
	request     = "protocol_state=RCPT\nrecipient=Ann+tag@example.org\nsize=7\n\n"
	full, wrong = "action=552 full\n\n", "action=wrong\n\n"
)

// node gives some answers to the request, one on each connection, and returns its address.
func node(t *testing.T, answers []string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			if got, _ := readMessage(bufio.NewScanner(conn)); got == request && len(answers) > 0 {
				_, _ = io.WriteString(conn, answers[0])
				answers = answers[1:]
				_, _ = io.Copy(io.Discard, conn)
			}
			conn.Close()
		}
	}()
	return l.Addr().String()
}

func TestTheNodeThatHasTheUserAnswers(t *testing.T) {
	for name, c := range map[string]struct {
		likely, other []string
		age           time.Duration
		want          string
	}{
		"a usual name":    {[]string{full}, nil, time.Hour, full},
		"an alias":        {[]string{refusal}, []string{full}, time.Hour, full},
		"a hung node":     {[]string{""}, []string{full}, time.Hour, full},
		"a lost node":     {nil, []string{refusal}, time.Hour, refusal},
		"another program": {[]string{"220 hello\n\n"}, nil, time.Hour, refusal},
		"a dead database": {[]string{refusal, wrong}, []string{refusal}, time.Hour, refusal},
		"a move":          {[]string{refusal, full}, []string{refusal}, 0, full},
	} {
		routes, other := Routes{By: v1.Grouping_GROUPING_BY_NAME}, node(t, c.other)
		for group := range routes.To {
			routes.To[group] = other
		}
		routes.To[usergroup.Of(routes.By, "ann@example.org")] = node(t, c.likely)
		text, err := json.Marshal(routes)
		s := Service{t.TempDir(), time.Minute}
		path := filepath.Join(s.Dir, RoutesFile)
		var out strings.Builder
		err = errors.Join(err, os.WriteFile(path, text, 0o600), os.Chtimes(path, time.Time{}, time.Now().Add(-c.age)),
			s.Serve(t.Context(), strings.NewReader(request), &out))
		if err != nil || out.String() != c.want {
			t.Errorf("%s: %q, %v", name, out.String(), err)
		}
	}
}

func TestWithoutRoutesEachRequestIsDeferred(t *testing.T) {
	var out strings.Builder
	endless := strings.Repeat("a=b\n", maxMessage)
	err := Service{t.TempDir(), time.Minute}.Serve(t.Context(), strings.NewReader(request+request+endless), &out)
	if !errors.Is(err, errTooLong) || out.String() != noRoutes+noRoutes {
		t.Errorf("%v: %q", err, out.String())
	}
}

func TestCapitalsAndATagDoNotChangeTheLikelyNode(t *testing.T) {
	routes := Routes{By: v1.Grouping_GROUPING_BY_NAME}
	routes.To[usergroup.Of(routes.By, "ann@example.org")] = "owner"
	if likely, others := routes.nodesFor(recipientOf(request)); likely != "owner" || len(others) != 1 {
		t.Errorf("it asks %q, and then %q", likely, others)
	}
}
