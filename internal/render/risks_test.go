package render

import (
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"

	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

// risksOf returns each risk of a file with its nodes, in a few words.
func risksOf(file File) string {
	var all []string
	for _, r := range file.Risks {
		words := append([]string{enum.Word(r.GetKind())}, r.GetNodes()...)
		if r.GetLeftOut() {
			words = append([]string{"no"}, words...)
		}
		all = append(all, strings.Join(words, " "))
	}
	return strings.Join(all, ", ")
}

// routesOf returns the ports of a file with their servers, in a few words.
func routesOf(file File) string {
	var all []string
	for _, r := range readLastFile(file.Text).routes {
		word := fmt.Sprint(r.port, ">")
		for _, s := range r.servers {
			word += " " + strings.TrimPrefix(s.node, "mail-") + s.address[strings.LastIndex(s.address, ":"):]
		}
		all = append(all, word)
	}
	return strings.Join(all, ", ")
}

// trusting gives the first service of a node a daemon that trusts some networks at its first port.
func trusting(n *v1.Node, networks ...string) *v1.Node {
	claim := n.GetClaims().GetServices()[0]
	claim.Daemon = "postfix"
	list := &v1.TrustList{Setting: "mynetworks", Ports: []uint32{claim.GetEndpoints()[0].GetPort()}, Networks: networks}
	n.Daemons = []*v1.DaemonReport{{Name: "postfix", Software: "postfix", Trust: &v1.AddressTrust{Lists: []*v1.TrustList{list}}}}
	return n
}

// unreported is like trusting, for an agent of 0.5.0.
func unreported(n *v1.Node) *v1.Node {
	trusting(n).Daemons[0].Trust = nil
	return n
}

// balancer renders one file after another.
type balancer struct {
	t       *testing.T
	format  string
	options Options
}

// eachBalancer runs a test for both formats, on a host in the nodes' network.
func eachBalancer(t *testing.T, test func(*balancer)) {
	for _, format := range []string{"haproxy", "nginx"} {
		t.Run(format, func(t *testing.T) {
			test(&balancer{t, format, Options{Host: Host{Addresses: []netip.Addr{netip.MustParseAddr("10.0.0.99")}}}})
		})
	}
}

func (b *balancer) render(nodes ...*v1.Node) (File, error) {
	file, err := Named(b.format)(inputOf(nodes...), b.options)
	if err == nil {
		b.options.Last = file.Text
	}
	return file, err
}

// expect renders twice, since a renderer reads each file that it has written.
func (b *balancer) expect(routes, risks string, nodes ...*v1.Node) {
	b.t.Helper()
	for range 2 {
		if file, err := b.render(nodes...); err != nil || routesOf(file) != routes || risksOf(file) != risks {
			b.t.Fatalf("the file has %q with the risks %q, want %q with %q; %v\n%s", routesOf(file), risksOf(file), routes, risks, err, file.Text)
		}
	}
}

func (b *balancer) refuses(nodes ...*v1.Node) {
	b.t.Helper()
	if file, err := b.render(nodes...); !errors.Is(err, ErrUnsafe) {
		b.t.Fatalf("it gives %v:\n%s", err, file.Text)
	}
}

var holderLines = regexp.MustCompile(`(?m)^# Port .*\n`)

// inherit begins with the file that 0.5.0 has written for some nodes. That release knew no risk and no holder.
func (b *balancer) inherit(nodes ...*v1.Node) {
	b.t.Helper()
	o := allowing(b.options)
	o.Host.Addresses, o.Host.HasIPv6 = nil, false
	file, err := Named(b.format)(inputOf(nodes...), o)
	if err != nil {
		b.t.Fatal(err)
	}
	b.options.Last = holderLines.ReplaceAll(file.Text, nil)
}

func mx(number int, more ...string) *v1.Node {
	return nodeOf(number, "", append([]string{"smtp-inbound:25"}, more...)...)
}

const mxWithHeader = "smtp-inbound:20025+v1"

func TestNoNewPortHidesTheClientsOrPassesOnTheBalancersTrust(t *testing.T) {
	eachBalancer(t, func(b *balancer) {
		b.refuses(mx(1))
		b.options.AllowOneAddress = true
		b.refuses(trusting(mx(1), "10.0.0.0/24"))
		b.refuses(unreported(mx(1)))
		b.expect("25> 1:25", "", trusting(mx(1), "!10.0.0.99", "10.0.0.0/24"))
		b.expect("25> 1:25", "no trusted mail-2", mx(1), trusting(mx(2), "10.0.0.0/24"))

		b.options.Last, b.options.AllowOneAddress = nil, false
		b.expect("25> 1:20025", "", trusting(mx(1, mxWithHeader), "10.0.0.0/24"))
		b.expect("25> 1:20025", "no one_address mail-2", mx(1, mxWithHeader), mx(2))
	})
}

func TestOutboundSMTPIsNoOpenRelayEither(t *testing.T) {
	eachBalancer(t, func(b *balancer) {
		b.options = allowing(b.options)
		b.options.Ports = map[string]uint16{"smtp-outbound": 2525}
		b.refuses(trusting(nodeOf(1, "", "smtp-outbound:26"), "10.0.0.0/8"))
	})
}

func TestATemplateGetsNoNewPortThatTrustsAKnownBalancer(t *testing.T) {
	format, err := Template("own", []byte("{{range .Backends}}{{range .Servers}}{{.Address}}\n{{end}}{{end}}"))
	if err != nil {
		t.Fatal(err)
	}
	n := trusting(mx(1), "10.0.0.0/24")
	n.Daemons[0].Trust.Lists[0].Balancers = []string{"10.0.0.99"}
	if _, err := format(inputOf(n), Options{}); !errors.Is(err, ErrUnsafe) {
		t.Errorf("a first file gives %v", err)
	}
	const last = "10.0.0.2:25\n"
	if file, err := format(inputOf(n), Options{Last: []byte(last)}); string(file.Text) != last || risksOf(file) != "trusted mail-1" {
		t.Errorf("the last file becomes %q with %v: %v", file.Text, file.Risks, err)
	}
}

func TestAnUnsafePortOfTheLastFileStaysAndFollowsAFailover(t *testing.T) {
	eachBalancer(t, func(b *balancer) {
		open := func(n *v1.Node) *v1.Node { return trusting(n, "10.0.0.0/24") }
		free := func(n *v1.Node) *v1.Node { n.Assignments = nil; return n }
		b.inherit(mx(1), free(mx(2)))
		b.expect("25> 1:25", "one_address mail-1 mail-2", unreported(mx(1)), free(unreported(mx(2))))
		b.expect("25> 1:25", "trusted mail-1 mail-2", open(mx(1)), free(open(mx(2))))
		b.expect("25> 2:25", "trusted mail-1 mail-2", free(open(mx(1))), open(mx(2)))
		b.expect("25> 2:25", "no one_address mail-3, trusted mail-2", open(mx(2)), nodeOf(3, "", "imap:143"))
	})
}

func TestAPortThatHidesItsClientsDoesNotBecomeAnOpenRelay(t *testing.T) {
	eachBalancer(t, func(b *balancer) {
		b.inherit(mx(1))
		b.expect("25> 1:25", "one_address mail-1, no trusted mail-2", mx(1), trusting(mx(2), "10.0.0.0/24"))
	})
}

func TestANodeMovesToItsNewPortOnlyAfterThatHasAnswered(t *testing.T) {
	eachBalancer(t, func(b *balancer) {
		b.inherit(mx(1), mx(2))
		b.options.outcomes = map[string]outcome{"10.0.0.2:20025": {failure: "it does not answer"}}
		b.expect("25> 1:25 2:25", "one_address mail-1, one_address mail-2", mx(1, mxWithHeader), mx(2))
		b.options.outcomes = map[string]outcome{"10.0.0.2:20025": {}}
		if b.format == "nginx" { // it sends the header to all nodes or to none
			b.expect("25> 1:25 2:25", "one_address mail-1 mail-2", mx(1, mxWithHeader), mx(2))
		} else {
			b.expect("25> 1:20025 2:25", "one_address mail-2", mx(1, mxWithHeader), mx(2))
		}
		b.options.outcomes["10.0.0.3:20025"] = outcome{}
		b.expect("25> 1:20025 2:20025", "", mx(1, mxWithHeader), mx(2, mxWithHeader))
	})
}

func TestPort25OpensOnlyOnceADaemonTakesTheHeader(t *testing.T) {
	eachBalancer(t, func(b *balancer) {
		awaiting := func(number int) *v1.Node {
			n := trusting(mx(number, "imap:143"))
			n.Claims.Services[1].Daemon, n.Daemons[0].Trust.AwaitsHeader = "postfix", true
			return n
		}
		b.expect("143> 1:143 2:143", "no awaits_start mail-1 mail-2", awaiting(1), awaiting(2))
		b.expect("25> 3:25, 143> 1:143 2:143", "", awaiting(1), awaiting(2), nodeOf(3, "", "smtp-inbound:25+v1"))

		b.options.Last = []byte("frontend mx\n  bind :25\n")
		b.expect("25> 1:25 2:25, 143> 1:143 2:143", "awaits_start mail-1 mail-2", awaiting(1), awaiting(2))
	})
}

func TestWebPasswordsGetNoNewWayWithoutTLS(t *testing.T) {
	eachBalancer(t, func(b *balancer) {
		plain, both := nodeOf(1, "", "webdav:80"), nodeOf(1, "", "webdav:80", "webdav:443+tls")
		b.refuses(plain)
		b.expect("443> 1:443", "", both)
		b.options.Last, b.options.HTTPSCert = nil, "/site.pem"
		b.refuses(plain)
		b.expect("443> 1:443", "", both)
		if text := string(b.options.Last); !strings.Contains(text, "ssl verify required") && !strings.Contains(text, "proxy_ssl_verify on") {
			b.t.Errorf("the node is not verified:\n%s", text)
		}

		b.inherit(plain)
		b.expect("443> 1:80", "plain_passwords mail-1", plain)
		b.options.HTTPSCert = ""
		b.refuses(plain) // port 80 would be new
	})
}

func TestASafePortAlsoTakesIPv6(t *testing.T) {
	eachBalancer(t, func(b *balancer) {
		b.options.Host.HasIPv6 = true
		hasIPv6 := func(n *v1.Node) bool {
			file, err := b.render(n)
			return err == nil && slices.ContainsFunc(readLastFile(file.Text).routes, func(r *lastRoute) bool { return r.hasIPv6 })
		}
		b.inherit(mx(1))
		if unsafe, safe := hasIPv6(mx(1)), hasIPv6(mx(1, mxWithHeader)); unsafe || !safe {
			b.t.Errorf("an unsafe port has IPv6: %v; a safe one: %v", unsafe, safe)
		}
	})
}
