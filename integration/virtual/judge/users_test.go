package judge

import "testing"

func TestOnlyAFaultOnItsRouteExcusesAFailedLogin(t *testing.T) {
	// The logins are 20 s apart, and the fault explains only the first one.
	logins := func(faulty string, all ...Login) *builder {
		b := newBuilder().at(1, Fact{Kind: Disturbed, Node: faulty})
		for i, login := range all {
			b.look(float64(20*i+1), 2, func(o *Observation) { o.Users = []User{{Name: "ann", Store: "a", Login: login, Route: []string{"n1"}}} })
		}
		return b
	}
	const planned = "users/planned-failure"
	logins("n1", LoginFails, LoginWaits, LoginFails).breaks(t)
	logins("n2", LoginFails).breaks(t, planned)
	logins("n1", LoginFails, LoginWorks, LoginFails).breaks(t, planned)
	logins("n1", LoginWorks, LoginWaits, LoginFails).breaks(t, planned)
	logins("n1", LoginFails, LoginWaits, LoginWaits, LoginWaits).breaks(t, planned)
}

func TestATopologyBetweenTwoObservationsCanTurnUsersOff(t *testing.T) {
	grouped := func(on bool) func(*Observation) {
		return func(o *Observation) { o.Hosts = map[string]Host{"n1": {Dovecot: Dovecot{Grouped: on, Answers: true}}} }
	}
	aborted := func(usersOff bool) *builder {
		b := newBuilder().look(1, 0, grouped(true)).at(1.2, Fact{Kind: Applied, Topology: Topology{UsersOff: usersOff}})
		return b.at(1.5, Fact{Kind: Applied}).look(2, 0, grouped(false))
	}
	aborted(true).breaks(t)
	aborted(false).breaks(t, "users/turned-off")
}
