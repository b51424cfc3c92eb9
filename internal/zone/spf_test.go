package zone_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"blitiri.com.ar/go/spf"
	miekg "github.com/miekg/dns"
	"pgregory.net/rapid"

	"roster/internal/zone"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// published has the TXT records of a zone, and of a domain that includes it.
type published struct {
	spf.DNSResolver
	texts map[string][]string
}

func (p published) LookupTXT(_ context.Context, name string) ([]string, error) {
	return p.texts[name+"."], nil
}

func (p published) verdict(address string) spf.Result {
	got, _ := spf.CheckHostWithSender(net.ParseIP(address), "", "ann@a.test", spf.WithResolver(p), spf.OverrideLookupLimit(5))
	return got
}

func sending(addresses ...string) *v1.Traffic {
	return &v1.Traffic{Dns: &v1.Dns{Zone: "Z.test."}, SenderAddresses: addresses}
}

func publish(c *v1.Traffic) (p published, longestAnswer int) {
	p.texts = map[string][]string{"a.test.": {"v=spf1 include:" + zone.SPFName(c.GetDns()) + " ~all"}}
	file := miekg.NewZoneParser(strings.NewReader(string(zone.Build(c).Text())), "", "")
	for rr, ok := file.Next(); ok; rr, ok = file.Next() {
		if txt, is := rr.(*miekg.TXT); is {
			p.texts[txt.Hdr.Name] = append(p.texts[txt.Hdr.Name], strings.Join(txt.Txt, ""))
			answer := (&miekg.Msg{Compress: true, Answer: []miekg.RR{rr}}).SetQuestion(txt.Hdr.Name, miekg.TypeTXT)
			longestAnswer = max(longestAnswer, answer.Len())
		}
	}
	return p, longestAnswer
}

func TestSPFAllowsExactlyTheSenders(t *testing.T) {
	var all []string
	for i := range 128 {
		all = append(all, fmt.Sprint("198.51.100.", i), fmt.Sprintf("2001:db8::%x", i))
	}
	rapid.Check(t, func(t *rapid.T) {
		senders := rapid.Permutation(all).Draw(t, "order")[:rapid.IntRange(1, len(all)).Draw(t, "senders")]
		p, size := publish(sending(senders...))
		for _, address := range all {
			if got := p.verdict(address); got != map[bool]spf.Result{true: spf.Pass, false: spf.SoftFail}[slices.Contains(senders, address)] {
				t.Fatal(address, got, p.texts)
			}
		}
		if _, warnings := zone.Check(sending(senders...)); size > 512 && codes(warnings) != reasons.DNSSPFTooLong {
			t.Fatal(size, warnings)
		}
	})
}

func TestASenderPassesWhileCachesHaveOldAndNewRecords(t *testing.T) {
	senders := []string{"203.0.113.1"}
	for i := range 50 {
		more := append(slices.Clone(senders), fmt.Sprintf("198.18.%d.100", 200-i))
		for _, change := range [][2][]string{{senders, more}, {more, senders}} {
			old, _ := publish(sending(change[0]...))
			for name, text := range old.texts {
				mixed, size := publish(sending(change[1]...))
				mixed.texts[name] = text
				if size > 512 || slices.ContainsFunc(senders, func(a string) bool { return mixed.verdict(a) != spf.Pass }) {
					t.Fatal(size, name, mixed.texts)
				}
			}
		}
		senders = more
	}
}

func TestTheSPFRecordAndItsInclude(t *testing.T) {
	c := sending("192.0.2.3", "192.0.2.4", "192.0.2.5", "192.0.2.6", "192.0.2.7", "2001:db8::1", `" +all`)
	if p, _ := publish(c); len(p.texts) != 2 || p.texts["_spf.z.test."][0] != "v=spf1 ip4:192.0.2.3 ip4:192.0.2.4/30 ip6:2001:db8::1 -all" {
		t.Error(p.texts)
	}
	if text := string(zone.Records(c, "a.test")); !strings.Contains(text, `; a.test. 3600 IN TXT "v=spf1 include:_spf.z.test ~all"`) {
		t.Error(text)
	}
	if text := string(zone.Records(sending(), "a.test")) + string(zone.Build(sending()).Text()); strings.Contains(text, "spf") {
		t.Error(text)
	}
	for _, fixed := range []*v1.DnsRecord{{Name: "_SPF", Type: "TXT", Value: "v=spf1 mx"}, {Name: "_spf", Type: "CNAME", Value: "b.test"}} {
		c.Dns.Records = []*v1.DnsRecord{fixed}
		if _, warnings := zone.Check(c); codes(warnings) != reasons.DNSSPFFixed || len(zone.Build(c).Fixed) != 1 {
			t.Error(fixed, warnings)
		}
	}
}
