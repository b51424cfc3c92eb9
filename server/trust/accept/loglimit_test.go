package accept

import (
	"fmt"
	"testing"
	"time"
)

func TestASubjectGetsOneMessagePerInterval(t *testing.T) {
	now := time.Unix(1000, 0)
	l := LogLimiter{Every: 10 * time.Second}
	allow := func(when, subject string, want bool) {
		t.Helper()
		if l.Allow(subject, now) != want {
			t.Errorf("%s: %s is allowed: %v", when, subject, !want)
		}
	}
	allow("at first", "m1", true)
	allow("at once again", "m1", false)
	allow("at first", "m2", true)
	now = now.Add(10 * time.Second)
	allow("after the interval", "m1", true)
	l.Forget("m1")
	allow("after it was taken back", "m1", true)
}

func TestManySubjectsAreBounded(t *testing.T) {
	now := time.Unix(1000, 0)
	var l LogLimiter
	allowed := 0
	for i := range 2 * subjects {
		if l.Allow(fmt.Sprint(i), now) {
			allowed++
		}
	}
	if allowed != subjects || len(l.last) != subjects {
		t.Errorf("%d subjects were allowed, and %d are remembered", allowed, len(l.last))
	}
	if !l.Allow("new", now.Add(defaultInterval)) {
		t.Error("old subjects leave no room for new ones")
	}
}
