package session

import (
	"testing"

	"google.golang.org/grpc/codes"

	"roster/client"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
)

func TestAValueThatFilesRefuseIsAcceptedOnlyIfTheAgentRanWithIt(t *testing.T) {
	for name, spoil := range map[string]func(*v1.NodeClaims){
		"zone":    func(c *v1.NodeClaims) { c.Zone = "z1 " },
		"label":   func(c *v1.NodeClaims) { c.Labels = map[string]string{"rack": " r1"} },
		"storage": func(c *v1.NodeClaims) { c.Services[0].Storage = "Local" },
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(d *testCluster) {
				spoiled := func(node string) *v1.Hello {
					h := hello(node, "imap")
					spoil(h.Claims)
					return h
				}
				d.open(d.hub, spoiled("new")).failsWith(codes.InvalidArgument, client.Reason(rpcerror.Invalid("any")))

				d.Register("changed", "imap")
				d.open(d.hub, spoiled("changed")).failsWith(codes.InvalidArgument, client.Reason(rpcerror.Invalid("any")))

				upgraded := spoiled("upgraded")
				d.RegisterAs("upgraded", upgraded.GetInstance(), upgraded.GetClaims())
				upgraded.Version = "newer"
				d.open(d.hub, upgraded).welcomed()

				restored := spoiled("restored")
				restored.Generation = 7
				d.open(d.hub, restored).welcomed()
			})
		})
	}
}
