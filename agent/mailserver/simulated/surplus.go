package simulated

import (
	"context"
	"slices"
	"time"

	"roster/agent/mailserver"
	v1 "roster/proto/roster/v1"
)

// session is an open session. The type has no name, so that a test can declare the same one.
type session = struct {
	// ID rises with each new session. Those with the same User end together.
	ID, User int
	// Silent is how long it has carried no data.
	Silent time.Duration
	// Slow is true if its login had to wait.
	Slow bool
}

// sessionDriver simulates the sessions that the kernel would list.
type sessionDriver interface {
	OpenSessions(service string) ([]session, error)
	// GiveUp ends the sessions with these ids, and returns their number.
	GiveUp(service string, ids []int) int
}

type withSessions struct{ driver sessionDriver }

func (s withSessions) Surplus(service string, idle time.Duration) mailserver.Surplus {
	return &surplus{driver: s.driver, service: service, idle: idle, young: make(map[int]time.Time)}
}

// surplus ends only sessions that were open at its first Count, as the real one does.
type surplus struct {
	driver  sessionDriver
	service string
	idle    time.Duration

	counted bool
	// lastOld is the highest id of the first Count, and lastSeen the highest one so far.
	lastOld, lastSeen int
	logins            mailserver.Logins
	// young has when each later session was first seen, until it has stayed.
	young map[int]time.Time
}

func (s *surplus) Count(context.Context, []*v1.Endpoint) (int, mailserver.Logins, error) {
	all, err := s.driver.OpenSessions(s.service)
	if err != nil {
		return 0, s.logins, err
	}
	known := s.lastSeen
	for _, one := range all {
		s.lastSeen = max(s.lastSeen, one.ID)
		if seen, isYoung := s.young[one.ID]; isYoung && time.Since(seen) >= mailserver.StaysFor {
			delete(s.young, one.ID)
			s.logins.Stayed++
		}
		if !s.counted || one.ID <= known {
			continue
		}
		s.young[one.ID] = time.Now()
		s.logins.Arrived++
		if one.Slow {
			s.logins.Slow++
		}
	}
	if !s.counted {
		s.counted, s.lastOld = true, s.lastSeen
	}
	return len(all), s.logins, nil
}

func (s *surplus) End(_ context.Context, due, limit int) (int, error) {
	all, err := s.driver.OpenSessions(s.service)
	if err != nil {
		return 0, err
	}
	users := make(map[int][]session)
	for _, one := range all {
		users[one.User] = append(users[one.User], one)
	}
	var ids []int
	for _, own := range users {
		if len(ids) >= due || len(ids)+len(own) > limit || slices.ContainsFunc(own, s.stays) {
			continue
		}
		for _, one := range own {
			ids = append(ids, one.ID)
		}
	}
	return s.driver.GiveUp(s.service, ids), nil
}

func (s *surplus) stays(one session) bool { return one.ID > s.lastOld || one.Silent < s.idle }
