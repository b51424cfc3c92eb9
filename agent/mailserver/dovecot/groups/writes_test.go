package groups

import (
	"slices"
	"testing"

	"roster/integration/rig/require"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

func TestTheIncludeMakesWritesSafeAndAnOverrideKeepsUsersOff(t *testing.T) {
	require.Real(t)
	t.Parallel()
	for override, safe := range map[string]bool{"": true, "mmap_disable = no\n": false, "protocol lmtp {\nmail_fsync = never\n}\n": false} {
		n := newNode(t, correct()+override).start()
		n.expect(nil)
		guard, review := n.Guard(t.Context(), nil), n.Review(t.Context())
		if fault := review.Reported(guard, v1.Grouping_GROUPING_OFF).GetFault(); (fault == "") != safe {
			t.Errorf("%q, with the groups off: %q", override, fault)
		}
		const on = v1.Grouping_GROUPING_BY_NAME
		codes := slice.Map(review.Notices(guard, on), (*v1.Notice).GetCode)
		if slices.Contains(codes, usergroup.WarnUnsafeWrites) == safe || review.Reported(guard, on).GetFault() != "" {
			t.Errorf("%q, with the groups on: %v, %v", override, codes, review.Reported(guard, on))
		}
	}
}
