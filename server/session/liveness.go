package session

import (
	"time"

	"roster/internal/slice"
	"roster/server/internal/leader"
)

// Seen is an agent that has, or had, a session with this member.
type Seen leader.Seen

// Liveness is the leader's view of which agents are heard by any member.
type Liveness struct{ *leader.Liveness }

// NewLiveness makes the view of a term that begins now.
func NewLiveness(heartbeat time.Duration, now time.Time) *Liveness {
	return &Liveness{leader.NewLiveness(heartbeat, now)}
}

// Heard records that a source heard a node's agent.
func (l *Liveness) Heard(source string, s Seen) { l.Liveness.Heard(source, leader.Seen(s)) }

// RecordPast stores when a member began to listen for agents, and its ended sessions.
func (l *Liveness) RecordPast(member string, since time.Time, past []Seen) {
	l.Liveness.RecordPast(member, since, slice.Map(past, func(s Seen) leader.Seen { return leader.Seen(s) }))
}
