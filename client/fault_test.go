package client_test

import (
	"context"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/client"
)

func TestAnUnansweredCallSaysEachCauseOnce(t *testing.T) {
	fault := func(address, text string) client.Fault {
		return client.Fault{Address: address, Err: status.Error(codes.Unavailable, text)}
	}
	refused := func(address string) client.Fault {
		return fault(address, "dial tcp "+address+": connect: connection refused")
	}
	unknown := func(host string) client.Fault {
		return fault(host+":1", "dial tcp: lookup "+host+" on 127.0.0.53:53: no such host")
	}
	leaderless := func(address string) client.Fault {
		s := status.Convert(noLeader(t.Context(), nil)).Proto()
		s.Message = "the members have no leader"
		return client.Fault{Address: address, Err: status.ErrorProto(s)}
	}
	for want, err := range map[string]*client.UnansweredError{
		"no member answered: [::1]:1, a:1, b:1: connection refused": {Faults: []client.Fault{refused("b:1"), refused("[::1]:1"), refused("a:1")}},
		"no member answered: a:1, c:1: name lookup on 127.0.0.53:53: no such host; b:1: i/o timeout": {
			Faults: []client.Fault{unknown("c"), fault("b:1", "dial tcp 127.0.0.2:1: i/o timeout"), unknown("a")},
		},
		"the cluster has no leader before the deadline: b:1, c:1: the members have no leader; a:1: connection refused": {
			Faults: []client.Fault{refused("a:1"), leaderless("c:1"), leaderless("b:1")}, Cause: context.DeadlineExceeded,
		},
	} {
		if got := err.Error(); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
