package control

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"roster/agent/daemon"
	"roster/agent/daemon/process"
	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	v1 "roster/proto/roster/v1"
)

// In this test, another node creates each object shortly before this node does.
func TestNodesThatBeginTogetherShareTheirObjects(t *testing.T) {
	made := map[string][]object{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var asked struct {
			Calls [][]json.RawMessage `json:"methodCalls"`
		}
		if err := json.NewDecoder(r.Body).Decode(&asked); err != nil {
			t.Error(err)
		}
		method := strings.Trim(string(asked.Calls[0][0]), `"`)
		var arguments struct {
			Create   map[string]object `json:"create"`
			Position int
		}
		if err := json.Unmarshal(asked.Calls[0][1], &arguments); err != nil {
			t.Error(err)
		}
		kind, _, _ := strings.Cut(method, "/")
		answer := object{"list": made[kind]}
		if strings.HasSuffix(method, "/query") && arguments.Position < len(made[kind]) {
			answer = object{"ids": []string{"0"}}
		}
		if o := arguments.Create["n"]; o != nil {
			o["overrideProxyTrustedNetworks"] = object{}
			o["id"] = strconv.Itoa(len(made[kind]))
			made[kind] = append(made[kind], o)
			answer = object{"notCreated": object{"n": object{"type": "primaryKeyViolation", "properties": []string{"name"}}}}
		}
		_ = json.NewEncoder(w).Encode(object{"methodResponses": []any{[]any{method, answer, "0"}}})
	}))
	defer server.Close()
	file := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(file, []byte("right"), 0o600); err != nil {
		t.Fatal(err)
	}
	var services []*v1.ServiceClaim
	for i, name := range []string{"imap", "smtp-inbound", "submission"} {
		services = append(services, &v1.ServiceClaim{Name: name, Endpoints: []*v1.Endpoint{{Host: "127.0.0.1", Port: uint32(1000 + i)}}})
	}
	ctl := New(&local.Stalwart{Spec: daemon.Spec{Services: services}})
	role, err := ctl.prepareRole(t.Context(), api{registry.Client{Client: admin.New("admin", file).At(server.URL, false)}},
		start{Instance: process.Instance{Name: "a", Services: []string{"imap", "smtp-inbound", "submission"}}, host: "mail-1.example.test"})
	if err != nil || role != "roster-mail-1.example.test" {
		t.Fatalf("the role is %q: %v", role, err)
	}
	if len(made["x:NetworkListener"]) != 5 || len(made["x:ClusterRole"]) != 1 {
		t.Fatalf("made %v", made)
	}
}
