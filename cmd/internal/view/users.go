package view

import (
	"fmt"
	"slices"
	"strings"

	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// UserPlaces returns the result of `roster explain user`.
func UserPlaces(look Look, user string, places []*v1.UserPlace) string {
	var out strings.Builder
	for _, p := range places {
		text := fmt.Sprintf("%s is in group %s of store %s", user, p.GetGroup(), p.GetStore())
		if p.GetNode() != "" {
			text += ", on " + p.GetNode()
		}
		if p.GetNextNode() != "" {
			text += ". The group moves to " + p.GetNextNode()
		}
		if p.GetOffline() != nil {
			text += ". Its users are offline: " + reasons.Text(p.GetOffline())
		}
		look.forText().sentences(&out, "", []string{text + "."})
	}
	return out.String()
}

// userGuard writes whether a Dovecot is ready for a pool with `users`, and what its config lacks.
func userGuard(out *strings.Builder, look Look, d *filev1.DaemonCheck) {
	guard, text := d.GetUserGuard(), "It is ready for a pool with `users`."
	switch {
	case guard == nil:
		return
	case guard.GetFault() != "":
		text = "It cannot be in a pool with `users`: " + guard.GetFault()
	case slices.ContainsFunc(d.GetNotices(), usergroup.Warns):
		text = "Its config needs a change or a reload for `users`."
	case !guard.GetProven():
		text = "Whether it is ready for a pool with `users` is unknown: " + guard.GetUnknown()
	case guard.GetSharesMailboxes():
		text = "It is ready for `users: by-domain`. It has a shared namespace, so `by-name` is refused."
	}
	out.WriteString("\n")
	look.sentences(out, "  ", []string{text})
	if len(d.GetUserLines()) > 0 {
		out.WriteString("  Add these lines to Dovecot's config, and reload it:\n    " + strings.Join(d.GetUserLines(), "\n    ") + "\n")
	}
}
