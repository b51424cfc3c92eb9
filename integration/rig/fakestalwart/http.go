package fakestalwart

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/webdav"
)

// http serves JMAP, WebDAV and management on one port.
func (s *session) http() {
	for {
		request, err := s.httpRequest()
		if err != nil {
			return
		}
		answer := httptest.NewRecorder()
		s.route(answer, request)
		response := answer.Result()
		response.Close = request.Close
		response.ContentLength = int64(answer.Body.Len())
		response.Request = request
		if response.Write(s.conn) != nil || request.Close {
			return
		}
		_, _ = io.Copy(io.Discard, request.Body)
	}
}

// httpRequest reads a request. Bytes that are not HTTP count for bans.
func (s *session) httpRequest() (*http.Request, error) {
	first, err := s.in.Peek(1)
	if err != nil {
		return nil, err
	}
	request, err := (*http.Request)(nil), errGarbage
	if first[0] >= 'A' && first[0] <= 'Z' {
		request, err = http.ReadRequest(s.in)
	}
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
		s.p.offence(s.remote, scanOffence, "")
	}
	return request, err
}

var redirects = map[string]string{
	"/.well-known/jmap":    "/jmap/session",
	"/.well-known/caldav":  "/dav/cal",
	"/.well-known/carddav": "/dav/card",
}

func (s *session) route(w http.ResponseWriter, r *http.Request) {
	status := endpointStatus(s.p.config().endpoints, map[string]string{
		"listener": s.listener.name, "path": r.URL.Path, "system('node_hostname')": s.p.node,
	})
	if code, err := strconv.Atoi(status); err == nil && code != http.StatusOK && !s.remote.IsLoopback() {
		problem(w, code)
		return
	}
	_, _, hasLogin := r.BasicAuth()
	switch top, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/"); {
	case redirects[r.URL.Path] != "":
		w.Header().Set("Location", redirects[r.URL.Path])
		w.WriteHeader(http.StatusTemporaryRedirect)
	case top == "jmap":
		s.jmap(w, r)
	case top == "dav":
		s.dav(w, r)
	case s.p.isExchange(top):
		s.exchange(w, r)
	case r.URL.Path == "/autodiscover/autodiscover.json":
		writeJSON(w, object{"Protocol": "AutodiscoverV1"})
	case top == "healthz":
		if !hasLogin && !s.remote.IsLoopback() && !s.p.Store.within("http "+s.remote.String(), 100, time.Minute) {
			problem(w, http.StatusTooManyRequests)
			return
		}
		problem(w, http.StatusOK)
	case r.URL.Path == "/metrics/prometheus" && s.p.config().metrics:
		if user, secret, _ := r.BasicAuth(); s.p.config().metricsLogin != "" && s.p.config().metricsLogin != user+":"+secret {
			problem(w, http.StatusUnauthorized)
			return
		}
		s.p.writeMetrics(w)
	case r.URL.Path == "/auth/token" || r.URL.Path == "/auth/device":
		problem(w, s.p.oauthStatus(r.URL.Path))
	case r.URL.Path == "/api/account" && !s.p.is015():
		if _, ok := s.httpLogin(w, r); ok {
			writeJSON(w, object{"edition": "oss"})
		}
	case r.URL.Path == "/":
		w.Header().Set("Location", "/account")
		w.WriteHeader(http.StatusFound)
	case r.URL.Path == "/"+top:
		w.Header().Set("Location", r.URL.Path+"/")
		w.WriteHeader(http.StatusFound)
	default:
		problem(w, http.StatusNotFound)
	}
}

// oauthStatus answers the requests with which agents up to 0.5.0 test the in-memory store. 1.x refuses
// both before it uses that store.
func (p *Process) oauthStatus(path string) int {
	isToken := path == "/auth/token"
	switch {
	case p.is016 && (p.has(RedisLost) || !isToken && p.has(RedisFull)):
		return http.StatusInternalServerError
	case isToken:
		return http.StatusBadRequest
	case p.is016:
		return http.StatusOK
	}
	return http.StatusUnauthorized
}

// problem writes the JSON form that Stalwart has for errors, and also for "OK".
func problem(w http.ResponseWriter, status int) {
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(status)
	fmt.Fprintf(w, `{"type":"about:blank","title":%q,"status":%d,"detail":%[1]q}`, http.StatusText(status), status)
}

func writeJSON(w http.ResponseWriter, value any) {
	w.Header().Set("Content-Type", "application/json; charset=utf-8")
	_ = json.NewEncoder(w).Encode(value) // into memory
}

// httpLogin returns the account that sent a request. If it finds none, it answers with
// the reason.
func (s *session) httpLogin(w http.ResponseWriter, r *http.Request) (user account, ok bool) {
	name, secret, given := r.BasicAuth()
	if given {
		found, err := s.p.login(s, name, secret)
		// Rate limits need Redis. They do not apply to this host and to allowed addresses.
		exempt := s.remote.IsLoopback() || contains(s.p.config().allowed, s.remote)
		if err == nil && (exempt || s.p.writesToRedis()) {
			return found, true
		}
		if errors.Is(err, errNoRights) {
			problem(w, http.StatusForbidden)
			return user, false
		}
		if !errors.Is(err, errLogin) {
			problem(w, http.StatusInternalServerError)
			return user, false
		}
	}
	w.Header().Add("WWW-Authenticate", `Bearer realm="Stalwart Server"`)
	w.Header().Add("WWW-Authenticate", `Basic realm="Stalwart Server"`)
	problem(w, http.StatusUnauthorized)
	return user, false
}

// dav serves /dav/KIND/ACCOUNT/…, a folder for each kind and account.
func (s *session) dav(w http.ResponseWriter, r *http.Request) {
	parts := strings.SplitN(strings.Trim(r.URL.Path, "/"), "/", 4)
	if len(parts) < 2 || parts[1] != "cal" && parts[1] != "card" && parts[1] != "file" {
		w.WriteHeader(http.StatusNotFound)
		return
	}
	if r.Method == http.MethodOptions {
		w.Header().Set("DAV", "1, 2, 3, access-control, extended-mkcol, calendar-access, calendar-auto-schedule, calendar-no-timezone, addressbook")
		return
	}
	user, ok := s.httpLogin(w, r)
	if !ok {
		return
	}
	home := user.Name
	if user.ID == recoveryAccount {
		home = recoveryHome
	}
	isOfAnotherUser := len(parts) > 2 && parts[2] != home
	isDenied := r.Method == "MKCOL" && slices.Contains(user.Denied, "davFileMkCol")
	if isOfAnotherUser || isDenied {
		problem(w, http.StatusForbidden)
		return
	}
	if status := s.p.lockStatus(r); status != 0 {
		problem(w, status)
		return
	}
	folder := s.p.Store.path("dav", user.ID, parts[1])
	if err := os.MkdirAll(folder+"/default", 0o777); err != nil || s.p.away() {
		problem(w, http.StatusInternalServerError)
		return
	}
	prefix := "/dav/" + parts[1]
	if len(parts) > 2 {
		prefix += "/" + parts[2]
	}
	(&webdav.Handler{Prefix: prefix, FileSystem: webdav.Dir(folder), LockSystem: webdav.NewMemLS()}).ServeHTTP(w, r)
}

// lockStatus answers a request that takes or names a lock, and returns 0 for others. Locks are in the in-memory
// store. The fake keeps none, so no condition holds.
func (p *Process) lockStatus(r *http.Request) int {
	isLock, namesOne := r.Method == "LOCK", r.Header.Get("If") != ""
	switch {
	case isLock && !p.writesToRedis(), namesOne && p.has(RedisLost):
		return http.StatusInternalServerError
	case isLock:
		return http.StatusCreated
	case namesOne:
		return http.StatusPreconditionFailed
	}
	return 0
}
