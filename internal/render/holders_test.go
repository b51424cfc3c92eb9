package render

import (
	"strings"
	"testing"

	v1 "roster/proto/roster/v1"
)

// box returns a node with IMAP in the pool `all`.
func box(number int, store string) *v1.Node {
	n := nodeOf(number, store, "imap:143+v1")
	n.Assignments[0].Pool = "all"
	return n
}

func TestWithSeveralStoresTheOperatorChoosesWhoGetsAPort(t *testing.T) {
	eachBalancer(t, func(b *balancer) {
		b.refuses(box(1, "local"), box(2, "local"))
		b.options.Ports = map[string]uint16{"imap-mail-2": 143}
		b.expect("143> 2:143", "", box(1, "local"), box(2, "local"))
		b.options.Ports = map[string]uint16{"imap-mail-1": 143}
		b.expect("143> 1:143", "", box(1, "local"), box(2, "local"))
	})
}

func TestAPortNeverPassesToAnotherStore(t *testing.T) {
	for _, ports := range []map[string]uint16{nil, {"imap": 143}} {
		eachBalancer(t, func(b *balancer) {
			sieve := nodeOf(9, "", "managesieve:4190+v1")
			b.options.Ports = ports
			b.inherit(box(3, "b"), sieve)
			b.expect("143> 3:143, 4190> 9:4190", "", box(1, "a"), box(2, "a"), box(3, "b"), sieve)
			b.expect("4190> 9:4190", "no which_store", box(1, "a"), box(2, "a"), sieve)
			b.expect("143> 4:143, 4190> 9:4190", "", box(1, "a"), box(2, "a"), box(4, "b"), sieve)
			b.expect("4190> 9:4190", "no which_store", box(1, "a"), sieve)
			b.options.Ports = map[string]uint16{"imap": 143, "imap-a": 143}
			b.expect("143> 1:143, 4190> 9:4190", "", box(1, "a"), sieve)
		})
	}
}

func TestAPortStaysWithItsNodesWhenTheirStoreGetsAName(t *testing.T) {
	eachBalancer(t, func(b *balancer) {
		b.inherit(box(1, ""), box(2, ""))
		b.expect("143> 1:143 2:143", "", box(1, ""), box(2, ""))
		b.expect("143> 1:143 2:143", "", box(1, "nfs"), box(2, ""))
		b.expect("143> 1:143 2:143", "", box(1, "nfs"), box(2, "nfs"))
		b.expect("143> 1:143 2:143", "", box(1, "files"), box(2, "files"))
	})
}

func TestAPortThatLedToSeveralStoresStaysUntilTheOperatorChooses(t *testing.T) {
	eachBalancer(t, func(b *balancer) {
		b.inherit(box(1, ""), box(2, ""))
		b.expect("143> 1:143 2:143", "mixed_stores mail-1 mail-2", box(1, "local"), box(2, "local"), box(3, "local"))
		b.options.Ports = map[string]uint16{"imap-mail-2": 143}
		b.expect("143> 2:143", "", box(1, "local"), box(2, "local"), box(3, "local"))
	})
}

func TestRelaysInFrontOfTheOnlyStoreMixNothing(t *testing.T) {
	eachBalancer(t, func(b *balancer) {
		const smtp = "smtp-inbound:25+v1"
		b.options.Ports = map[string]uint16{"imap": 0, "imap-mail-1": 0, "imap-mail-4": 0}
		b.inherit(nodeOf(1, "", smtp, "imap:143+v1"), nodeOf(2, "", smtp), nodeOf(3, "", smtp))
		nodes := []*v1.Node{nodeOf(1, "local", smtp, "imap:143+v1"), nodeOf(2, "", smtp), nodeOf(3, "", smtp)}
		b.expect("25> 1:25 2:25 3:25", "", nodes...)
		nodes = append(nodes, box(4, "local"))
		b.expect("25> 1:25 2:25 3:25", "mixed_stores mail-1 mail-2 mail-3", nodes...)
		if !strings.Contains(string(b.options.Last), "routes_mail") {
			b.t.Errorf("no note names the key:\n%s", b.options.Last)
		}
	})
}

func TestAPortThatWasGuessedStays(t *testing.T) {
	eachBalancer(t, func(b *balancer) {
		b.options.Ports = map[string]uint16{"imap-a": 143, "imap-b": 10143}
		b.inherit(box(1, "a"), box(2, "b"))
		b.options.Ports = nil
		b.expect("143> 1:143, 10143> 2:143", "", box(1, "a"), box(2, "b"))
	})
}
