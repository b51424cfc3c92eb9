package ports

import (
	"testing"

	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
)

func TestAnInheritedPortIsNoMoreOpenThanItsModel(t *testing.T) {
	for listen, want := range map[string]string{
		"":                    "",
		"10.0.0.1:7402":       "10.0.0.4:7402",
		"192.0.2.1:5300":      "10.0.0.4:5300",
		"m1.example.org:7402": "10.0.0.4:7402",
		"127.0.0.1:7402":      "127.0.0.1:7402",
		"localhost:7402":      "localhost:7402",
		":7402":               ":7402",
		"[::]:7402":           "[::]:7402",
	} {
		if got := At(Portable(listen, "10.0.0.1:7401"), "10.0.0.4:7401"); got != want {
			t.Errorf("%q: got %q, want %q", listen, got, want)
		}
	}
}

func TestANewMemberFollowsTheReplacedOneAndThenTheOthers(t *testing.T) {
	dns := &v1.MemberPorts{HttpListen: "1", DnsListen: "53", DnsAllowTransfer: []string{"10.0.0.53"}, DnsKeyFile: "/key"}
	members := []*v1.Member{
		{Id: "a", Address: "10.0.0.1:7401", Ports: dns},
		{Id: "b", Address: "10.0.0.2:7401", Ports: &v1.MemberPorts{HttpListen: "2"}},
		{Id: "c", Address: "10.0.0.3:7401"},
	}
	mixed := proto.CloneOf(dns)
	mixed.HttpListen = "2"
	for name, c := range map[string]struct {
		address, replaces string
		want              *v1.MemberPorts
	}{
		"an added member":       {"10.0.0.4:7401", "", dns},
		"a replacement":         {"10.0.0.4:7401", "b", mixed},
		"beside another member": {"10.0.0.1:8401", "", members[1].GetPorts()},
		"on the old one's host": {"10.0.0.1:8401", "a", dns},
		"for one that has none": {"10.0.0.4:7401", "c", dns},
	} {
		if got := Inherit(members, c.address, c.replaces); !proto.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
	if got := Inherit(members[2:], "10.0.0.4:7401", ""); got != nil {
		t.Errorf("without any ports: got %v", got)
	}
}
