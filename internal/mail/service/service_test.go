package service

import (
	"maps"
	"slices"
	"testing"
)

func TestASickNodeEndsOnlySessionsThatConfirmNoMessage(t *testing.T) {
	var ended []string
	for _, name := range append(slices.Sorted(maps.Keys(table)), "xmpp") {
		if Of(name).EndsWhenSick() {
			ended = append(ended, name)
		}
	}
	if want := []string{"exchange", "imap", "jmap", "managesieve", "webdav"}; !slices.Equal(ended, want) {
		t.Errorf("a sick node ends sessions of %v, want %v", ended, want)
	}
}

func TestAnOperatorsOwnServiceGetsTheCarefulTraits(t *testing.T) {
	if got, want := Of("xmpp"), (Traits{Long: true, Confirms: true}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestNoOtherServiceHasAnOwnPort(t *testing.T) {
	var all []uint32
	for name := range table {
		for _, port := range Of(name).OwnPorts() {
			all = append(all, port)
			for other := range table {
				if other != name && Of(other).HasPort(port) {
					t.Errorf("port %d of %s is also a port of %s", port, name, other)
				}
			}
		}
	}
	if slices.Sort(all); !slices.Equal(all, []uint32{110, 143, 465, 587, 993, 995, 4190}) {
		t.Errorf("the own ports are %v", all)
	}
}

func TestThePortsOfSMTPAndLMTPAndPOP3Confirm(t *testing.T) {
	var got []uint32
	for port := range uint32(1 << 17) {
		if ConfirmsAt(port) {
			got = append(got, port)
		}
	}
	if want := []uint32{24, 25, 110, 465, 587, 995}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
