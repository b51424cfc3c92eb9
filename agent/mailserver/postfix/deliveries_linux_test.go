package postfix

import (
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"roster/agent/mailserver/postfix/postconf"
	"roster/agent/watch/queue/mailflow"
)

func TestASampleHasTheRoutesOfDeliveredAndOfWaitingMail(t *testing.T) {
	const text = `sender: s@lab.test
done_recipient: a@Far.test
recipient: b@dead.test
*** MESSAGE FILE END one ***
done_recipient: c@lab.test
content_filter: smtp:[127.0.0.1]:10024
*** MESSAGE FILE END two ***
content_filter: smtp:[127.0.0.1]:10024
recipient: d@lab.test
*** MESSAGE FILE END three ***
sender: 
recipient: spammer@dead.test
*** MESSAGE FILE END bounce ***
`
	at, files := time.Unix(1, 0), map[string]queueFile{}
	for _, id := range []string{"one", "two", "three", "bounce"} {
		files[id] = queueFile{id: id, arrival: at}
	}
	filter := mailflow.Route{Domain: "lab.test", Way: mailflow.Way{Kind: mailflow.Filter, Name: "smtp:[127.0.0.1]:10024"}}
	want := mailflow.Deliveries{
		Newest:  map[mailflow.Route]time.Time{{Domain: "far.test"}: at, filter: at},
		Waiting: map[string][]mailflow.Route{"one": {{Domain: "dead.test"}}, "three": {filter}},
	}
	if got := deliveriesOf(parseEnvelopes(text, files), unknownRoutes); !reflect.DeepEqual(got, want) {
		t.Error(got)
	}
}

func TestOnlyAClientThatMustPassAllPoliciesIsAStranger(t *testing.T) {
	from := func(client, origin string) string {
		return "named_attribute: client_address=" + client + "\nnamed_attribute: log_client_address=" + origin + "\n"
	}
	const far = "198.51.100.1"
	for name, c := range map[string]struct {
		attributes, proxyFilter string
		isClient, isStranger    bool
	}{
		"another mail server":         {from(far, far), "", true, true},
		"one with IPv6":               {from("2001:db8:1::1", "2001:db8:1::1"), "", true, true},
		"a user":                      {from(far, far) + "named_attribute: sasl_username=ann\n", "", true, false},
		"a trusted network":           {from("10.1.2.3", "10.1.2.3"), "", true, false},
		"a trusted address":           {from("2001:db8::7", "2001:db8::7"), "", true, false},
		"this host":                   {from("192.0.2.7", "192.0.2.7"), "", false, false},
		"a local program":             {"", "", false, false},
		"a filter after the queue":    {from("127.0.0.1", far), "", false, false},
		"a filter before the queue":   {from("127.0.0.1", far), "127.0.0.1:10024", true, true},
		"a filter that names no host": {from("127.0.0.1", "127.0.0.1"), "127.0.0.1:10024", false, false},
	} {
		settings := postconf.Values{"mynetworks": "10.0.0.0/8, [2001:db8::7] hash:/etc/postfix/networks"}
		services := postconf.Services{{Options: postconf.Values{"smtpd_proxy_filter": c.proxyFilter}}}
		var intake intake
		all := parseEnvelopes(c.attributes+"*** MESSAGE FILE END one ***", map[string]queueFile{"one": {arrival: time.Unix(1, 0)}})
		intake.add(all, sitePolicy(settings, services, []netip.Addr{netip.MustParseAddr("192.0.2.7")}))
		if got := intake.Accepted(); got.FromClient.IsZero() == c.isClient || got.FromStranger.IsZero() == c.isStranger {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestTheLongestRateDelayCounts(t *testing.T) {
	got := longestRateDelay(postconf.Values{"slow_destination_rate_delay": "2m", "smtp_transport_rate_delay": "90", "queue_run_delay": "1h"})
	if got != 2*time.Minute {
		t.Error(got)
	}
}

func TestOldMailThatReturnsIsNoArrival(t *testing.T) {
	t.Chdir(t.TempDir())
	err := errors.Join(os.Mkdir("incoming", 0o700), os.WriteFile("OLD", nil, 0o600), os.WriteFile("incoming/temp", nil, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	a, err := watchArrivals(".")
	if err != nil {
		t.Fatal(err)
	}
	defer a.close()
	if err := errors.Join(os.Rename("OLD", "incoming/OLD"), os.Rename("incoming/temp", "incoming/NEW")); err != nil {
		t.Fatal(err)
	}
	f := <-a.files
	defer closeAll([]queueFile{f})
	if filepath.Base(f.Name()) != "NEW" || f.isWhole() || f.hasLeft() {
		t.Errorf("%s: whole %v, left %v", f.Name(), f.isWhole(), f.hasLeft())
	}
}
