package zone

import (
	"strings"

	"roster/internal/mail/service"
	v1 "roster/proto/roster/v1"
)

// Dialled calls visit for each endpoint whose certificate must have a name of the zone. Balancers end
// the TLS of web services themselves.
func Dialled(c *v1.Traffic, visit func(s *v1.BackendServer, port uint32, name string)) {
	p := newPublisher(c)
	for _, b := range p.backends {
		traits := service.Of(b.GetService())
		for _, s := range b.those(func(s *v1.BackendServer) bool { return !traits.Trusts && (!traits.Web || len(p.balancers(s)) == 0) }) {
			for _, e := range s.GetEndpoints() {
				visit(s, e.GetPort(), strings.TrimSuffix(p.name(b), "."))
			}
		}
	}
}
