package control

import (
	"errors"
	"testing"
	"time"
)

func TestTasksThatCannotBeCountedAreNotShownAsFine(t *testing.T) {
	var b backlog
	began, refused := time.Now(), errors.New("forbidden")
	for _, step := range []struct {
		after     time.Duration
		overdue   uint32
		err, want error
	}{
		{0, 0, refused, nil},
		{14 * time.Minute, 0, refused, nil},
		{16 * time.Minute, 0, refused, errUncounted},
		{17 * time.Minute, 0, nil, nil},
		{18 * time.Minute, 2, nil, errOverdue},
		{19 * time.Minute, 0, refused, errOverdue},
		{34 * time.Minute, 0, refused, errUncounted},
	} {
		got := b.warning(began.Add(step.after), step.overdue, step.err)
		if !errors.Is(got, step.want) {
			t.Errorf("after %s: got %v, want %v", step.after, got, step.want)
		}
	}
}

func TestOnlyAPartitionWithoutProgressIsStalled(t *testing.T) {
	began := time.Now()
	var s stalls
	for minute, queue := range []map[string]uint32{
		{"stuck": 3, "slow": 9, "busy": 1},
		{"stuck": 3, "slow": 8},
		{"stuck": 5, "slow": 8, "busy": 1},
	} {
		s = s.after(queue, began.Add(time.Duration(minute)*time.Minute))
	}
	if n := s.before(began.Add(time.Second)); n != 1 {
		t.Errorf("%d are stalled: %v", n, s)
	}
}
