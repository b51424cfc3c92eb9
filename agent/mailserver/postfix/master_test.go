package postfix

import (
	"slices"
	"testing"
)

func TestANewCopyReplacesOnlyTheOldCopy(t *testing.T) {
	const (
		before = "# mine\nsubmission inet n - y - - smtpd\n    -o a=1\n"
		old    = "20587 inet n - y - - smtpd\n# inside\n  -o smtpd_upstream_proxy_protocol=haproxy\n"
		after  = "pickup unix n - y 60 1 pickup\n"
		next   = "20587 inet n - y - - smtpd\n  -o a=1\n  -o smtpd_upstream_proxy_protocol=haproxy\n"
	)
	for text, want := range map[masterText]masterText{
		before + after:        before + after + next,
		before + old + after:  before + next + "# inside\n" + after,
		before + next + after: before + next + after,
	} {
		if got, err := text.with(next); got != want || err != nil || !slices.Equal(got.headerPorts(), []uint32{20587}) {
			t.Errorf("%q becomes %q: %v", text, got, err)
		}
	}
	if _, err := masterText("20587 inet n - y - - smtpd\n").with(next); err == nil {
		t.Error("an entry of the operator was replaced")
	}
}
