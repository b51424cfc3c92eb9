package agent

import (
	"testing"

	"google.golang.org/protobuf/types/known/durationpb"

	v1 "roster/proto/roster/v1"
)

// progress returns the newest one that the agent has sent for a service, or nil.
func (r *quietFixture) progress(service string) (last *v1.SessionProgress) {
	for _, beat := range r.member.heartbeatsFrom(0) {
		for _, f := range beat.GetFigures().GetFigures() {
			if f.GetService() == service && f.GetProgress() != nil {
				last = f.GetProgress()
			}
		}
	}
	return last
}

// refusesRound orders the end of a service's only session, and waits for the agent's refusal.
func (r *quietFixture) refusesRound(service string, want v1.SessionRefusal) {
	order := func(round, most uint32) {
		r.member.with(func() {
			r.member.orders = []*v1.SessionOrder{{Service: service, Attempt: 1, Round: round, Most: most, IdleDuration: durationpb.New(testIdle)}}
		})
	}
	order(0, 0)
	r.start()
	r.until("it knows the attempt", func() bool { return r.progress(service) != nil })
	order(1, 100)
	r.until("it refuses or ends", func() bool { return r.progress(service).GetRefusal() != 0 || r.progress(service).GetEnded() > 0 })
	if got := r.progress(service); got.GetRefusal() != want || got.GetEnded() > 0 {
		r.t.Errorf("want %v: %v", want, got)
	}
}

func TestNoOrderEndsASessionThatMayConfirmAMessage(t *testing.T) {
	r := newQuietFixture(t, "220 ESMTP\r\n", "relay")
	r.ask(7, "relay", serving)
	r.refusesRound("relay", v1.SessionRefusal_SESSION_REFUSAL_PROTOCOL)
}

func TestNoOrderEndsASessionAtThePortOfAnotherService(t *testing.T) {
	r := newQuietFixture(t, "", "jmap", "webdav")
	services := r.cfg.Daemons[0].GetServices()
	services[1].Endpoints[0].Port, services[1].Endpoints[0].Path = services[0].GetEndpoints()[0].GetPort(), "/dav"
	r.ask(7, "jmap", serving, "webdav", serving)
	r.refusesRound("jmap", v1.SessionRefusal_SESSION_REFUSAL_SHARED_PORT)
}
