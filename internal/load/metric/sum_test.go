package metric

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestATotalCountsEachSourceOnce(t *testing.T) {
	web := []*v1.Endpoint{{Host: "h", Port: 443}}
	claims := &v1.NodeClaims{Services: []*v1.ServiceClaim{
		{Name: "imap", Daemon: "a", Endpoints: []*v1.Endpoint{{Host: "h", Port: 143}}}, {Name: "jmap", Daemon: "a", Endpoints: web},
		{Name: "webdav", Daemon: "a", Endpoints: web}, {Name: "smtp", Daemon: "b"},
	}}
	for name, c := range map[string]struct {
		metric, store string
		services      []string
		want          float64
	}{
		"sessions of one service":   {Sessions, "", []string{"imap"}, 60},
		"sessions at two ports":     {Sessions, "", []string{"imap", "jmap"}, 120},
		"sessions at one port":      {Sessions, "", []string{"jmap", "webdav"}, 60},
		"cpu by capacity":           {CPU, "", []string{"imap"}, 5 + 20 + 60},
		"cpu of one daemon":         {CPU, "", []string{"imap", "jmap"}, 85},
		"cpu of two daemons":        {CPU, "", []string{"imap", "jmap", "smtp"}, 170},
		"the queue of one daemon":   {Queue, "", []string{"imap", "jmap"}, 60},
		"a shared queue":            {Queue, "db", []string{"imap", "smtp"}, 20},
		"an own metric":             {"logins", "", []string{"jmap", "webdav"}, 120},
		"a service without figures": {Sessions, "", []string{"pop3"}, 0},
	} {
		var sum Sum
		for i, capacity := range []uint32{50, 100, 200} {
			figures := []*v1.Figure{{Service: "imap", Metric: "other", Value: 1000}}
			for _, s := range claims.GetServices() {
				figures = append(figures, &v1.Figure{Service: s.GetName(), Metric: c.metric, Value: float64(10 * (i + 1)), Store: c.store})
			}
			sum.Add(&v1.Node{Capacity: capacity, Claims: claims}, figures, c.metric, c.services...)
		}
		if sum.Total() != c.want || (sum.Nodes() == 3) != (c.want > 0) {
			t.Errorf("%s: %v on %d nodes, want %v", name, sum.Total(), sum.Nodes(), c.want)
		}
	}
}
