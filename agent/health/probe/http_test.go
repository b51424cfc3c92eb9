package probe_test

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"roster/agent/health/probe"
	v1 "roster/proto/roster/v1"
)

func dialer(address func() string) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, address())
	}
}

// answer is the response of a test server: a status, with a header or a body.
type answer struct {
	status       int
	header, body string
}

func TestWebServicesAreFoundWhereTheirStandardsSay(t *testing.T) {
	const session = `{"capabilities":{"urn:ietf:params:jmap:core":{}}}`
	for name, c := range map[string]struct {
		service, path string
		pages         map[string]answer
		fails         bool
		asked         []string
	}{
		"jmap, as Stalwart has it": {"jmap", "", map[string]answer{
			"GET /.well-known/jmap": {307, "Location: /jmap/session", ""}, "GET /jmap/session": {200, "", session},
		}, false, []string{"GET /.well-known/jmap", "GET /jmap/session"}},
		"jmap, as Cyrus has it": {"jmap", "", map[string]answer{
			"GET /.well-known/jmap": {301, "Location: https://mail.example.test/jmap", ""}, "GET /jmap": {401, "", ""},
		}, false, []string{"GET /.well-known/jmap", "GET /jmap"}},
		"jmap with a path":              {"jmap", "/session", map[string]answer{"GET /session": {200, "", session}}, false, []string{"GET /session"}},
		"jmap, absent":                  {"jmap", "", nil, true, []string{"GET /.well-known/jmap"}},
		"jmap, led to nothing":          {"jmap", "", map[string]answer{"GET /.well-known/jmap": {307, "Location: /gone", ""}}, true, nil},
		"jmap, broken":                  {"jmap", "", map[string]answer{"GET /.well-known/jmap": {500, "", session}}, true, nil},
		"jmap, a page of some kind":     {"jmap", "", map[string]answer{"GET /.well-known/jmap": {200, "", "<html>"}}, true, nil},
		"jmap, a circle":                {"jmap", "", map[string]answer{"GET /.well-known/jmap": {307, "Location: /.well-known/jmap", ""}}, true, nil},
		"webdav, as Stalwart has it":    {"webdav", "", map[string]answer{"OPTIONS /.well-known/caldav": {307, "Location: /dav/cal", ""}, "OPTIONS /dav/cal": {200, "DAV: 1, 2", ""}}, false, []string{"OPTIONS /.well-known/caldav", "OPTIONS /dav/cal"}},
		"webdav, files only":            {"webdav", "", map[string]answer{"OPTIONS /": {200, "DAV: 1", ""}}, false, nil},
		"webdav with a path":            {"webdav", "/files", map[string]answer{"OPTIONS /files": {200, "DAV: 1", ""}}, false, []string{"OPTIONS /files"}},
		"webdav that wants a login":     {"webdav", "/files", map[string]answer{"OPTIONS /files": {401, "", ""}}, false, nil},
		"exchange, as Stalwart has it":  {"exchange", "", map[string]answer{"OPTIONS /Microsoft-Server-ActiveSync": {401, "", ""}}, false, []string{"OPTIONS /Microsoft-Server-ActiveSync"}},
		"exchange without a login":      {"exchange", "/sync", map[string]answer{"OPTIONS /sync": {200, "MS-ASProtocolVersions: 14.1", ""}}, false, nil},
		"exchange, switched off":        {"exchange", "", map[string]answer{"OPTIONS /Microsoft-Server-ActiveSync": {302, "Location: /Microsoft-Server-ActiveSync/", ""}}, true, nil},
		"exchange, a page of some kind": {"exchange", "/", map[string]answer{"OPTIONS /": {200, "Allow: GET", ""}}, true, nil},
		"webdav, absent":                {"webdav", "", map[string]answer{"OPTIONS /": {200, "Allow: GET", ""}}, true, nil},
	} {
		t.Run(name, func(t *testing.T) {
			var (
				mu    sync.Mutex
				asked []string
			)
			s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				mu.Lock()
				defer mu.Unlock()
				question := r.Method + " " + r.URL.Path
				asked = append(asked, question)
				page, ok := c.pages[question]
				if !ok {
					page.status = http.StatusNotFound
				}
				if name, value, ok := strings.Cut(page.header, ": "); ok {
					w.Header().Set(name, value)
				}
				w.WriteHeader(page.status)
				_, _ = w.Write([]byte(page.body))
			}))
			defer s.Close()
			host, port, _ := net.SplitHostPort(s.Listener.Addr().String())
			number, _ := strconv.ParseUint(port, 10, 16)
			err := new(probe.Prober).Check(t.Context(), &v1.Endpoint{Service: c.service, Host: host, Port: uint32(number), Path: c.path})
			if (err != nil) != c.fails || c.fails && !errors.Is(err, probe.ErrAnswer) {
				t.Fatalf("check: %v", err)
			}
			mu.Lock()
			defer mu.Unlock()
			if c.asked != nil && !slices.Equal(asked, c.asked) {
				t.Errorf("asked %q", asked)
			}
		})
	}
}
