package health

import (
	"time"

	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
)

// This file says what real clients have got from a service. The part checkpart.Clients reports that:
//
//	true        a session was done since the daemon has last started or reloaded
//	false       its clients get nothing done
//	no result   their sessions have errors of unknown effect
//	no value    with a config, it awaits a session; without one, the agent cannot see how sessions end

func clientsOf(r *v1.ServiceReport) *v1.Signal { return Reported(r, PartSignal(checkpart.Clients)) }

// AwaitsClients reports whether the next session that is done will show that a service works. It is false where
// the agent cannot see how sessions end. For a service that does not run, it tells what the agent last knew.
func AwaitsClients(r *v1.ServiceReport) bool {
	s := clientsOf(r)
	return s.GetValue() == NotApplicable && s.GetConfig() != ""
}

// AwaitsClientsSince returns when a service began to await a session, after a start, a reload or a failure. It
// returns zero if it awaits none.
func AwaitsClientsSince(r *v1.ServiceReport) time.Time {
	if !AwaitsClients(r) {
		return time.Time{}
	}
	return clientsOf(r).GetChangeTime().AsTime()
}

// ServedClients reports whether a real session of a service was done since its daemon has last started or reloaded.
func ServedClients(r *v1.ServiceReport) bool { return clientsOf(r).GetValue() == True }

// FailsRealClients reports whether the real clients of a service get nothing done, whether or not that counts yet.
func FailsRealClients(r *v1.ServiceReport) bool { return clientsOf(r).GetValue() == False }

// lacksClients reports whether an entry is that part, and has no value. A service without clients may work well.
func lacksClients(s *v1.Signal) bool {
	return s.GetName() == PartSignal(checkpart.Clients) && s.GetValue() == NotApplicable
}
