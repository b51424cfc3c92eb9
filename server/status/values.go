package status

import (
	"strconv"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/internal/values"
)

// invalidValues names the stored values of nodes that today's rules refuse. They stay in
// force, so they do not degrade the cluster.
func invalidValues(nodes []*v1.Node) (all []*v1.Reason) {
	for _, n := range nodes {
		add := func(faults []values.Fault, byOperator bool) {
			for _, f := range faults {
				all = append(all, reasons.With(reasons.New(reasons.InvalidValue,
					"node", n.GetId(), "key", f.Key, "value", strconv.Quote(f.Value), "setting", reasons.Flag(byOperator)), reasons.Quote(f.Message+"; "+f.Fix)))
			}
		}
		add(values.OfSettings(n.GetSettings()), true)
		add(values.OfClaims(n.GetClaims()), false)
	}
	return all
}
