package worker

import (
	"cmp"
	"context"

	"roster/agent/mailserver"
	v1 "roster/proto/roster/v1"
)

// madeUpDriver is a driver of `roster dev`. Its simulated sessions are only a number, and are all quiet.
type madeUpDriver interface {
	MadeUpSessions(service string) (count int, has bool)
	EndMadeUpSessions(service string, most int) (ended int)
}

// madeUpSurplus is the mailserver.Surplus of such sessions.
type madeUpSurplus struct {
	driver  madeUpDriver
	service string
	// first is the number of sessions at the first Count. It is nil before that.
	first *int
}

// madeUp returns the surplus of a service with simulated sessions, and whether it has some.
func madeUp(server mailserver.Server, service string) (_ *madeUpSurplus, has bool) {
	driver, has := mailserver.As[madeUpDriver](server)
	if has {
		_, has = driver.MadeUpSessions(service)
	}
	return &madeUpSurplus{driver: driver, service: service}, has
}

func (s *madeUpSurplus) Count(context.Context, []*v1.Endpoint) (int, mailserver.Logins, error) {
	count, _ := s.driver.MadeUpSessions(s.service)
	s.first = cmp.Or(s.first, &count)
	return count, mailserver.Logins{Stayed: max(0, count-*s.first)}, nil
}

func (s *madeUpSurplus) End(_ context.Context, due, _ int) (int, error) {
	return s.driver.EndMadeUpSessions(s.service, due), nil
}
