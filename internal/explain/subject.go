package explain

import (
	"cmp"
	"slices"
	"strings"

	v1 "roster/proto/roster/v1"
)

// Subject returns the subject that the arguments of a reason name.
func Subject(r *v1.Reason) *v1.Subject {
	args := r.GetArgs()
	return &v1.Subject{
		Nodes:    Nodes(r),
		Services: Services(r),
		Members:  Values(r, "member", "members"),
		Pool:     args["pool"],
		Store:    args["store"],
		Other:    cmp.Or(args["name"], args["verifier"], args["identity"], args["address"]),
	}
}

// Nodes returns the nodes that a reason names.
func Nodes(r *v1.Reason) []string { return Values(r, "node", "nodes") }

// Services returns the services that a reason names.
func Services(r *v1.Reason) []string { return Values(r, "service", "services") }

// Values returns the values in some arguments, which may be lists.
func Values(r *v1.Reason, names ...string) (all []string) {
	for _, name := range names {
		if list := r.GetArgs()[name]; list != "" {
			all = append(all, strings.Split(list, ",")...)
		}
	}
	return all
}

// Is reports whether a reason has one of the codes.
func Is(r *v1.Reason, codes ...string) bool { return slices.Contains(codes, r.GetCode()) }

// Has reports whether a reason or one of its details has one of the codes.
func Has(r *v1.Reason, codes ...string) bool {
	return Is(r, codes...) || slices.ContainsFunc(r.GetDetails(), func(detail *v1.Reason) bool { return Has(detail, codes...) })
}

// WithDetails returns a reason and its details at any depth.
func WithDetails(r *v1.Reason) []*v1.Reason {
	all := []*v1.Reason{r}
	for _, detail := range r.GetDetails() {
		all = append(all, WithDetails(detail)...)
	}
	return all
}

// Flaps reports whether a reason is an agent's warning that a check has failed again and again.
func Flaps(r *v1.Reason) bool { return r.GetArgs()["warning"] == "CHECK_FLAPS" }
