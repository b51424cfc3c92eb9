package keepalived

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"testing"
)

// The tests of integration/traffic run the real keepalived.

var shared, other = netip.MustParseAddr("10.0.0.7"), netip.MustParseAddr("10.0.0.1")

func TestAnAddressIsTakenOnlyIfItIsFreeOrOffered(t *testing.T) {
	for name, c := range map[string]struct {
		seen sighting
		id   uint8
		err  error
	}{
		"the first balancer":         {sighting{isFree: true}, firstID, nil},
		"beside a router with an id": {sighting{true, []advert{{2, firstID, []netip.Addr{other}}}}, firstID + 1, nil},
		"the second balancer":        {sighting{false, []advert{{3, 9, []netip.Addr{shared}}}}, 9, nil},
		"a host without VRRP":        {sighting{}, 0, ErrInUse},
		"another version":            {sighting{false, []advert{{2, 9, []netip.Addr{shared}}}}, 0, ErrInUse},
		"one of several addresses":   {sighting{false, []advert{{3, 9, []netip.Addr{shared, other}}}}, 0, ErrInUse},
	} {
		if id, err := c.seen.chooseID(shared); id != c.id || !errors.Is(err, c.err) {
			t.Errorf("%s: got %d, %v", name, id, err)
		}
	}
}

func TestAnAdvertIsReadOnlyIfItIsWhole(t *testing.T) {
	packet := slices.Concat([]byte{0x31, 74, 100, 1, 0, 50, 0, 0}, shared.AsSlice())
	if a, isValid := parseAdvert(packet, 4); !isValid || a.version != 3 || a.id != 74 || !slices.Equal(a.addresses, []netip.Addr{shared}) {
		t.Errorf("got %v", a)
	}
	for size := range packet {
		if _, isValid := parseAdvert(packet[:size], 4); isValid {
			t.Errorf("%d bytes count as an advert", size)
		}
	}
}

func TestTheFileKeepsItsIDOnlyForItsAddress(t *testing.T) {
	config := fmt.Sprintf(configFormat, "haproxy", "eth0", 80, "10.0.0.7/32")
	if id, has := idIn(config, shared); !has || id != 80 {
		t.Errorf("got %d, %v", id, has)
	}
	if _, has := idIn(config, other); has {
		t.Error("another address has the same id")
	}
}
