package rpc

import (
	"fmt"
	"slices"
	"testing"

	"roster/fsm"
	"roster/integration/rig/fixture"
	v1 "roster/proto/roster/v1"
	"roster/server/traffic/backends"
)

// servingMember returns a member whose nodes serve different services, each at two ports.
func servingMember(t *testing.T, nodes int) Member {
	t.Helper()
	l := serve(t)
	l.log.Apply("name: all\npools: [{name: all, services: [imap, jmap, webdav], all: true}]\n")
	for i := range nodes {
		id, services := fmt.Sprint("n-", i), []string{"imap", "jmap", "webdav"}[i%3:]
		claims := fixture.Claims(services...)
		for _, c := range claims.GetServices() {
			c.Endpoints = append(c.Endpoints, &v1.Endpoint{Host: "127.0.0.1", Port: 993})
		}
		l.log.RegisterAs(id, fixture.Instance(id), claims)
		l.log.Move(id, v1.Action_ACTION_START, "all", "test", services...)
	}
	return Member{Backends: new(backends.Source), Self: self, Machine: l.log.Machine}
}

func TestPagesOfEndpointsAreSortedAndComplete(t *testing.T) {
	api := &Endpoints{Member: servingMember(t, 12)}
	for _, service := range []string{"", "imap", "jmap", "webdav", "pop3"} {
		var want []string
		for _, n := range api.Machine.State().Nodes() {
			for _, e := range fsm.Endpoints(n) {
				if service == "" || e.GetService() == service {
					want = append(want, endpointKey(e))
				}
			}
		}
		slices.Sort(want)
		for _, size := range []int32{0, 1, 3, 8} {
			var got []string
			for r := (&v1.ListEndpointsRequest{Stale: true, Service: service, PageSize: size}); ; {
				page, err := api.ListEndpoints(t.Context(), r)
				mustDo(t, err)
				for _, e := range page.GetEndpoints() {
					got = append(got, endpointKey(e))
				}
				if r.PageToken = page.GetNextPageToken(); r.PageToken == "" {
					break
				}
			}
			if !slices.Equal(got, want) || len(got) == 0 && service != "pop3" {
				t.Errorf("service %q in pages of %d:\n got %q\nwant %q", service, size, got, want)
			}
		}
	}
}

func TestAPageCostsNoMoreInALargerCluster(t *testing.T) {
	small, large := servingMember(t, 30), servingMember(t, 300)
	for name, page := range map[string]func(m Member, token string) (string, error){
		"endpoints": func(m Member, token string) (string, error) {
			r, err := (&Endpoints{Member: m}).ListEndpoints(t.Context(), &v1.ListEndpointsRequest{Stale: true, PageSize: 5, PageToken: token})
			return r.GetNextPageToken(), err
		},
		"assignments": func(m Member, token string) (string, error) {
			r, err := (&Assignments{Member: m}).ListAssignments(t.Context(), &v1.ListAssignmentsRequest{Stale: true, PageSize: 5, PageToken: token})
			return r.GetNextPageToken(), err
		},
	} {
		allocations := func(m Member) float64 {
			return testing.AllocsPerRun(20, func() {
				token, err := page(m, "")
				mustDo(t, err)
				_, err = page(m, token)
				mustDo(t, err)
			})
		}
		if few, many := allocations(small), allocations(large); many > 2*few {
			t.Errorf("two pages of %s: %v allocations with 30 nodes, %v with 300", name, few, many)
		}
	}
}
