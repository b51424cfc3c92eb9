package sender

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	miekg "github.com/miekg/dns"
	"google.golang.org/protobuf/proto"

	"roster/internal/slice"
	"roster/proto/naming"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// host is a daemon with its DNS, in memory.
type host struct {
	settings *filev1.SenderConfig
	// records has values by type and name, such as "A mail.test.".
	records map[string][]string
	dead    atomic.Bool
	queries atomic.Int64
}

func (h *host) Sender(context.Context) (*filev1.SenderConfig, error) {
	if h.settings == nil {
		return nil, errors.New("stopped")
	}
	return h.settings, nil
}

func (h *host) find(ctx context.Context, kind, name string) ([]string, error) {
	if h.queries.Add(1); h.dead.Load() {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	name = naming.Absolute(name)
	if alias := h.records["CNAME "+name]; alias != nil {
		name = naming.Absolute(alias[0])
	}
	if found := h.records[kind+" "+name]; found != nil {
		return found, nil
	}
	return nil, &net.DNSError{IsNotFound: h.records["TIMEOUT "+name] == nil}
}

func (h *host) LookupTXT(ctx context.Context, name string) ([]string, error) {
	return h.find(ctx, "TXT", name)
}

func (h *host) LookupAddr(ctx context.Context, address string) ([]string, error) {
	name, _ := miekg.ReverseAddr(address)
	return h.find(ctx, "PTR", name)
}

func (h *host) LookupMX(ctx context.Context, name string) ([]*net.MX, error) {
	found, err := h.find(ctx, "MX", name)
	return slice.Map(found, func(s string) *net.MX { return &net.MX{Host: s} }), err
}

func (h *host) LookupIPAddr(ctx context.Context, name string) ([]net.IPAddr, error) {
	found, err := h.find(ctx, "A", name)
	return slice.Map(found, func(s string) net.IPAddr { return net.IPAddr{IP: net.ParseIP(s)} }), err
}

const ptr = "PTR 7.2.0.192.in-addr.arpa."

func goodHost() *host {
	return &host{settings: &filev1.SenderConfig{Addresses: []string{"192.0.2.7"}, Helo: "mail.test"}, records: map[string][]string{
		ptr: {"mail.test."}, "A mail.test.": {"192.0.2.7"}, "TXT a.test.": {"other", "v=spf1 a:mail.test -all"},
	}}
}

func TestEachFaultNamesItsRecord(t *testing.T) {
	for _, c := range []struct{ key, value, include, want string }{
		{"", "", "", ""},
		{ptr, "", "", "create the record `7.2.0.192.in-addr.arpa. PTR mail.test.`"},
		{ptr, "pool.test.", "", "create the record `pool.test. A 192.0.2.7`, or change the PTR record to a name that has this address"},
		{"TXT a.test.", "", "", "create the record `a.test. TXT \"v=spf1 ip4:192.0.2.7 ~all\"`"},
		{"TXT a.test.", "v=spf1 ~all", "_spf.z.test", "add `include:_spf.z.test` to the SPF record of a.test"},
		{"TXT a.test.", "v=spf1 ip4:192.0.2.7 ipv4:192.0.2.8", "", "correct the SPF record of a.test, or one that it includes (`ipv4:192.0.2.8` is not valid)"},
	} {
		h := goodHost()
		if h.records[c.key] = nil; c.value != "" {
			h.records[c.key] = []string{c.value}
		}
		s := Config{Daemon: h, DNS: h}.round(t.Context(), question{[]string{"a.test"}, c.include}, record{}).Sender
		if got := strings.Join(slice.Map(s.GetFaults(), (*v1.SenderFault).GetFix), "\n"); got != c.want || s.GetUnknown() != "" {
			t.Errorf("%v: %v", c, s)
		}
	}
}

func TestHELOFaultsComeLastAndDisplaceNoOthers(t *testing.T) {
	c := Config{Daemon: goodHost(), DNS: goodHost(), Given: &filev1.SenderConfig{Helo: "other.test"}}
	for domains, want := range map[int]v1.SenderCheck{1: v1.SenderCheck_SENDER_CHECK_HELO, 100: v1.SenderCheck_SENDER_CHECK_SPF} {
		faults := c.round(t.Context(), question{Domains: slices.Repeat([]string{"b.test"}, domains)}, record{}).Sender.GetFaults()
		if len(faults) != min(domains+1, mostFaults) || faults[len(faults)-1].GetCheck() != want {
			t.Error(faults)
		}
	}
}

func TestATranslatedAddressIsUnknownUnlessTheConfigNamesIt(t *testing.T) {
	for _, address := range []string{"10.0.0.1", "100.64.0.1", "fd00::1"} {
		found := &settings{SenderConfig: &filev1.SenderConfig{Addresses: []string{address, "192.0.2.7"}, Helo: "mail.test"}}
		if s := identity(nil, found); len(s.GetAddresses()) != 1 || !strings.Contains(s.GetUnknown(), "sender.addresses") {
			t.Error(s)
		}
		for _, given := range []*filev1.SenderConfig{{Addresses: []string{"192.0.2.8"}}, {RelayHost: "relay.test"}} {
			if s := identity(given, found); !slices.Equal(s.GetAddresses(), given.GetAddresses()) || s.GetUnknown() != "" {
				t.Error(s)
			}
		}
	}
}

// running is a watch in virtual time.
type running struct {
	*Watch
	last atomic.Pointer[v1.Sender]
	stop func()
}

func run(t *testing.T, h *host, dir string) *running {
	r := &running{}
	c := Config{Daemon: h, DNS: h, Report: r.last.Store}
	c.Runner.Spec.Dir = dir
	ctx, cancel := context.WithCancel(t.Context())
	var done sync.WaitGroup
	r.Watch, r.stop = New(c), func() { cancel(); done.Wait() }
	done.Go(func() { r.Run(ctx) })
	t.Cleanup(r.stop)
	return r
}

func (r *running) hear(domains ...string) {
	r.Hear(&v1.HeartbeatAck{HasLeader: true, SenderDomains: domains})
}

func (r *running) after(d time.Duration) *v1.Sender {
	time.Sleep(d)
	synctest.Wait()
	return r.last.Load()
}

func TestResultsOutliveDNSTheDaemonAndTheAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, dir := goodHost(), t.TempDir()
		delete(h.records, ptr)
		r := run(t, h, dir)
		if s := r.after(time.Hour); len(s.GetAddresses()) != 1 || s.GetHasPtr() || len(s.GetFaults()) != 1 || s.GetFaults()[0].GetCheck() != v1.SenderCheck_SENDER_CHECK_PTR {
			t.Fatal("without domains:", s)
		}
		r.hear("a.test")
		want := r.after(0)
		r.stop()

		h = goodHost()
		h.settings = nil
		h.dead.Store(true)
		r = run(t, h, dir)
		r.Hear(&v1.HeartbeatAck{})
		for _, got := range []*v1.Sender{r.after(0), r.after(time.Hour), Once(t.Context(), r.c)} {
			if len(got.GetFaults()) != 1 || !proto.Equal(got, want) {
				t.Errorf("%v, want %v", got, want)
			}
		}
		h.dead.Store(false)
		if s := r.after(retryEvery + checkWithin); len(s.GetFaults()) > 0 {
			t.Error(s)
		}
	})
}

func TestNewDomainsAreReportedSoonWithoutDNS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, dir := goodHost(), t.TempDir()
		h.dead.Store(true)
		if err := os.WriteFile(dir+"/sender.json", []byte("{damaged"), 0o600); err != nil {
			t.Fatal(err)
		}
		r := run(t, h, dir)
		r.hear("a.test")
		r.after(time.Second)
		var domains []string
		for i := range mostDomains {
			domains = append(domains, fmt.Sprint(i, ".test"))
		}
		r.hear(domains...)
		if s := r.after(checkWithin); !slices.Equal(s.GetDomains(), domains) || s.GetUnknown() == "" || len(s.GetFaults()) > 0 {
			t.Error(s)
		}
	})
}

func TestAnAddressEndsOnlyIfItIsMissingTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, dir := goodHost(), t.TempDir()
		r := run(t, h, dir)
		r.after(0)
		r.stop()
		h.settings = &filev1.SenderConfig{}
		r = run(t, h, dir)
		if early, late := r.after(retryEvery/2), r.after(retryEvery); len(early.GetAddresses()) != 1 || len(late.GetAddresses()) != 0 {
			t.Error(early, late)
		}
	})
}
