package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"roster/client/identity"
	"roster/proto/english"
)

// rolesHelp is the part of the help text that explains the roles.
const rolesHelp = `The role says what the user may do:

    viewer    read everything; enough for Prometheus
    operator  also do the daily work, such as drains, freezes and approvals
    admin     also change the topology and the members, and save snapshots`

// userRole is the flag --role of commands that issue a user's certificate.
type userRole struct{ word string }

func (r *userRole) addTo(cmd *cobra.Command) {
	cmd.Flags().StringVar(&r.word, "role", "", "`role` of the user: viewer, operator or admin")
	offer(cmd, "role", string(identity.Viewer), string(identity.Operator), string(identity.Admin))
}

func (r *userRole) get() (identity.Role, error) {
	if role := identity.Role(r.word); role.IsUser() {
		return role, nil
	}
	return "", fmt.Errorf("--role is %q\n  fix: choose %s", r.word, english.Or(identity.UserRoles()))
}
