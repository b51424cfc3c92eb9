package judge

import (
	"slices"
	"testing"
)

func TestAnOutageOfAUserEndsWithALoginThatWorks(t *testing.T) {
	// A fault explains only the first login.
	logins := func(all ...Login) *builder {
		b := newBuilder()
		for i, login := range all {
			b.look(float64(i+1), 1, func(o *Observation) { o.Faults, o.Users = i == 0, []User{{Name: "ann", Store: "a", Login: login}} })
		}
		return b
	}
	const planned = "users/planned-failure"
	logins(LoginFails, LoginWaits, LoginFails).breaks(t)
	logins(LoginFails, LoginWorks, LoginFails).breaks(t, planned)
	logins(LoginWorks, LoginWaits, LoginFails).breaks(t, planned)
	logins(append([]Login{LoginFails}, slices.Repeat([]Login{LoginWaits}, 30)...)...).breaks(t, planned)
}

func TestATopologyBetweenTwoObservationsCanTurnUsersOff(t *testing.T) {
	grouped := func(on bool) func(*Observation) {
		return func(o *Observation) { o.Hosts = map[string]Host{"n1": {Dovecot: Dovecot{Grouped: on, Answers: true}}} }
	}
	aborted := func(usersOff bool) *builder {
		b := newBuilder().look(1, 0, grouped(true)).at(1.2, Fact{Kind: Applied, UsersOff: usersOff})
		return b.at(1.5, Fact{Kind: Applied}).look(2, 0, grouped(false))
	}
	aborted(true).breaks(t)
	aborted(false).breaks(t, "users/turned-off")
}
