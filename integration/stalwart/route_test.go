package stalwart

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

// followGuarantee sends the calls of the manual, with this test's names.
func followGuarantee(t *testing.T) {
	page, err := os.ReadFile("../../docs/mail-servers/stalwart/daily-work.md")
	domains, err2 := program.Settings{Base: "http://" + front("jmap"), Password: password}.List("x:Domain")
	if err != nil || err2 != nil {
		t.Fatal(err, err2)
	}
	_, calls, _ := strings.Cut(string(page), "```json")
	calls, _, _ = strings.Cut(calls, "```")
	calls = strings.NewReplacer("DOMAIN-ID", domains[0], "RELAY-PASSWORD", password, "@example.org", "@example.test",
		`"mail.example.org", "port":465, "implicitTls":true`, fmt.Sprintf(`%q, "port":587, "allowInvalidCerts":true`, netns.Hub)).Replace(calls)
	request, _ := http.NewRequest(http.MethodPost, "http://"+front("jmap")+"/jmap/",
		strings.NewReader(`{"using":["urn:ietf:params:jmap:core","urn:stalwart:jmap"],"methodCalls":[`+calls+`]}`))
	request.SetBasicAuth("admin", password)
	got, err := browser.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = got.Body.Close() }()
	var answer json.RawMessage
	if err := json.NewDecoder(got.Body).Decode(&answer); err != nil || got.StatusCode != http.StatusOK || bytes.Contains(answer, []byte(`"not`)) {
		t.Fatalf("%s: %s: %v", got.Status, answer, err)
	}
}

// All nodes relay for the test, so that they get mail for other servers, as by a forward or a bounce.
func TestWithTheManualsRouteOnlyTheSendingNodesSend(t *testing.T) {
	require.Slow(t)
	if os.Getenv("ROSTER_TEST_STALWART") == "" {
		t.Skip("the fake has no expressions; set ROSTER_TEST_STALWART")
	}
	s, _, far := scenario{nodes: 3, model: "unified", settings: func(now program.Settings) error {
		return now.Update("x:MtaStageRcpt", "singleton", program.Object{"allowRelaying": program.Object{"else": "true"}})
	}}.sending(t)
	if s == nil {
		return
	}
	followGuarantee(t)
	for _, sender := range []string{"node-1", "node-2"} {
		s.adjust = func(t *v1.Topology) {
			t.Name, t.Pools[0].Services = sender, []string{"imap", "jmap", "webdav", "smtp-inbound"}
			t.Pools = append(t.Pools, &v1.Pool{
				Name: "out", Services: []string{"smtp-outbound", "submission"}, Nodes: []string{sender}, Size: &v1.Pool_Count{Count: 1}, Shared: true,
			})
		}
		s.begin("unified")
		s.settle(sender)
		s.awaitRunning("outboundMta", []string{sender})
		subjects := numbered(sender, 18)
		for _, subject := range subjects {
			if err := deliver("zoe@example.net", subject); err != nil {
				t.Fatal(err)
			}
		}
		if got := far.got(t, subjects); got[s.Hosts[sender].Address] != len(subjects) {
			t.Errorf("%s is %s, and the mail came from %v", sender, s.Hosts[sender].Address, got)
		}
	}
}
