package link

import v1 "roster/proto/roster/v1"

// The states of a link that has a session. Each is one line for people.
const (
	noLeader = "connected to a member that knows no leader"
	probing  = "connected; the first probes have not ended"
	Reported = "connected and reporting"
)

// failedState returns the state of a link that has no session.
func failedState(err error) string { return "not connected: " + err.Error() }

// stateAfter returns the state of a link whose member has acknowledged a heartbeat.
func (l *Link) stateAfter(ack *v1.HeartbeatAck) string {
	if !ack.GetHasLeader() {
		return noLeader
	}
	select {
	case <-l.cfg.Probed:
		return Reported
	default:
		return probing
	}
}

func (l *Link) tellState(state string) {
	if l.cfg.OnState != nil {
		l.cfg.OnState(state)
	}
}
