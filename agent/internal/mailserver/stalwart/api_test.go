package stalwart

import (
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"roster/agent/check"
	"roster/agent/daemon"
	filev1 "roster/proto/roster/file/v1"
)

// Stalwart bans an address after 100 refused logins in a day.
func TestARefusedPasswordIsSentOnce(t *testing.T) {
	var asked atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		if _, password, _ := r.BasicAuth(); password != "right" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer server.Close()
	file := filepath.Join(t.TempDir(), "password")
	set := func(password string) {
		if err := os.WriteFile(file, []byte(password+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	set("wrong")
	a := api{server.URL, &login{user: "admin", passwordFile: file}}
	for range 200 {
		if _, err := a.raw(t.Context(), http.MethodGet, "/", nil); !errors.Is(err, ErrRefused) {
			t.Fatalf("a wrong password: %v", err)
		}
	}
	if n := asked.Load(); n != 1 {
		t.Fatalf("the password was sent %d times", n)
	}
	set("right")
	if _, err := a.raw(t.Context(), http.MethodGet, "/", nil); err != nil {
		t.Fatalf("the corrected password: %v", err)
	}
}

func TestAnUnknownNameIsOfferedOnlyFromLoopback(t *testing.T) {
	var asked atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { asked.Add(1) }))
	defer server.Close()
	a := api{server.URL, &login{}}
	for want, local := range []bool{false, true} {
		a.local.Store(local)
		if err := a.checkDirectory(t.Context()); err != nil || int(asked.Load()) != want {
			t.Errorf("local %v: %d requests, error %v", local, asked.Load(), err)
		}
	}
}

// The check states the time of its next login. The driver's own pause must not prevent that login.
func TestTheCheckSendsARefusedPasswordAgain(t *testing.T) {
	var asked atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked.Add(1)
		w.WriteHeader(http.StatusUnauthorized)
	}))
	defer server.Close()
	c := &filev1.StalwartConfig{PasswordFile: filepath.Join(t.TempDir(), "password"), ManagementPort: uint32(server.Listener.Addr().(*net.TCPAddr).Port)}
	if err := os.WriteFile(c.GetPasswordFile(), []byte("wrong"), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := Around(nil, daemon.Spec{}, c, true)
	if err != nil {
		t.Fatal(err)
	}
	for want := range int32(3) {
		if err := f.HealthCheck().Func(t.Context()); !errors.Is(err, check.ErrLogin) || asked.Load() != want+1 {
			t.Fatalf("%d requests, error %v", asked.Load(), err)
		}
	}
}
