package groups

import (
	"fmt"
	"strings"
	"testing"

	"roster/integration/rig/require"
)

// Roster's userdbs follow the operator's, so each listing goes through several.
func TestAListingOfManyUsersCrashesNoDovecot(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n := newNode(t, correct())
	var users strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&users, "user%d@example.org:{PLAIN}pw:65534:65534::DIR/mail/%[1]d\n", i)
	}
	n.put("users", users.String())
	n.start().own(all).routeTo(n, none)
	in, err := n.find(t.Context())
	must(t, err)
	for range 100 {
		if user := n.someUser(t.Context(), in, true); !strings.HasSuffix(user, "@example.org") {
			t.Fatalf("the listing gave %q", user)
		}
	}
	if strings.Contains(n.log(), "Error") {
		t.Error("Dovecot has logged an error")
	}
}
