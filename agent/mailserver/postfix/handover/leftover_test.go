package handover

import "testing"

func TestTheLinesOfAnOldMoveLeaveTheRestOfAFileAsItIs(t *testing.T) {
	for _, c := range []struct{ before, added, after string }{
		{"a = 1\n", "", "a = 1\n"}, {"a = 1", "", "a = 1"}, {"a = 1", "b = 2\n", "a = 1\nb = 2\n"},
		{"#roster-move# x=0,\n# note\n#roster-move#   more\n", "", "x=0,\n# note\n  more\n"},
	} {
		if got := withoutOldBlock(c.before + oldBlockBegin + "x = 1\n" + oldBlockEnd + c.added); got != c.after {
			t.Errorf("%q, want %q", got, c.after)
		}
	}
}
