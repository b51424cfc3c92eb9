package admin

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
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
	a := New("admin", file).At(server.URL, false)
	for range 200 {
		if _, err := a.Raw(t.Context(), http.MethodGet, "/", nil); !errors.Is(err, ErrRefused) {
			t.Fatalf("a wrong password: %v", err)
		}
	}
	if n := asked.Load(); n != 1 {
		t.Fatalf("the password was sent %d times", n)
	}
	set("right")
	if _, err := a.Raw(t.Context(), http.MethodGet, "/", nil); err != nil {
		t.Fatalf("the corrected password: %v", err)
	}
}

func TestAnUnknownNameIsOfferedOnlyFromLoopback(t *testing.T) {
	var asked atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { asked.Add(1) }))
	defer server.Close()
	for want, local := range []bool{false, true} {
		a := New("", "").At(server.URL, local)
		if err := a.CheckDirectory(t.Context()); err != nil || int(asked.Load()) != want {
			t.Errorf("local %v: %d requests, error %v", local, asked.Load(), err)
		}
	}
}
