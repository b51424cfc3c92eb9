package health_test

import (
	"testing"

	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

func TestEachFaultHasOneWord(t *testing.T) {
	fails := func(name string) *v1.Signal { return &v1.Signal{Name: name, Value: health.False, Passed: true} }
	neverPassed := &v1.Signal{Name: health.Works, Value: health.False}
	for _, c := range []struct {
		grade   health.Grade
		signals []*v1.Signal
		want    string
	}{
		{health.Good, nil, "ready"},
		{health.Unknown, []*v1.Signal{neverPassed}, "health unknown"},
		{health.Impaired, []*v1.Signal{fails(health.Answers)}, "sick"},
		{health.Impaired, []*v1.Signal{fails(health.Works), fails(health.Certificate)}, "sick"},
		{health.Impaired, []*v1.Signal{fails(health.IdleCheck)}, "sick"},
		{health.Impaired, []*v1.Signal{neverPassed, fails(health.Certificate)}, "ready, with a warning about its certificate"},
		{health.Impaired, []*v1.Signal{fails(health.Sender)}, "ready, with a warning about its sender address"},
		{health.Gone, []*v1.Signal{fails(health.Listens), fails(health.Answers)}, "does not listen"},
		{health.Gone, []*v1.Signal{fails(health.Heard), fails(health.Listens)}, "down"},
	} {
		if got := health.WordOf(&v1.ServiceHealth{Grade: c.grade.Proto(), Signals: c.signals}); got != c.want {
			t.Errorf("%v with %v is %q, want %q", c.grade, c.signals, got, c.want)
		}
	}
}
