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

	"roster/agent/daemon"
	"roster/agent/health/check"
	filev1 "roster/proto/roster/file/v1"
)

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
	f, err := Around(nil, daemon.Spec{Dir: t.TempDir()}, c, true)
	if err != nil {
		t.Fatal(err)
	}
	for want := range int32(3) {
		if err := f.HealthCheck().Func(t.Context()); !errors.Is(err, check.ErrLogin) || asked.Load() != want+1 {
			t.Fatalf("%d requests, error %v", asked.Load(), err)
		}
	}
}
