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
