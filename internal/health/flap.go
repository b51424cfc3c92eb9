package health

import (
	"slices"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// WarnFlaps is the code of the notice that a failed check has also failed several times shortly before.
const WarnFlaps = "CHECK_FLAPS"

// Flaps reports whether the check of a service fails, and its agent says that it does so again and again.
func Flaps(r *v1.ServiceReport) bool {
	warns := slices.ContainsFunc(r.GetNotices(), func(n *v1.Notice) bool { return n.GetCode() == WarnFlaps })
	return warns && node.CheckFailed(r)
}
