// Package judge reads a log and decides whether a command of the cluster took a service
// below its floor. It names the cause of each time below a floor, and checks whether
// the cluster began a repair in time (late.go). It must not dial or read a clock, and
// it knows only the log. It imports no package of Roster.
//
// The rule: no command takes the instances that really answer below min(floor in force,
// their number before it). An instance is one service on one node. It answers if each
// of its addresses answers. An instance that a fault silenced counts for two more
// heartbeats, since the cluster cannot know earlier. If no fault mark explains a
// silence, a command caused it.
//
// All functions here are pure.
package judge

import (
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"

	"roster/integration/rig/checker/history"
)

// ErrUnusable means that a log proves neither that the rule held nor that it was
// broken.
var ErrUnusable = errors.New("the log cannot be judged")

// Options are the time limits of the judge.
type Options struct {
	// BlindAfter is the longest time, in seconds, that a target may go without a dial.
	BlindAfter float64
	// ExpectWithin is how long, in seconds, it may take until the counts of an expect
	// mark are seen.
	ExpectWithin float64
	// FixWithin is how long, in seconds, a service may be below its floor before a
	// start is in progress. The goal is down_after plus two seconds. 0: not checked.
	FixWithin float64
}

// Violation is one breach of the rule.
type Violation struct {
	T       float64
	Service string
	Node    string
	// After is how many instances answered after the command. Floor is the floor in
	// force.
	After, Floor int
	Message      string
}

// Verdict is the result of judging a log.
type Verdict struct {
	Violations []Violation
	Dips       []Dip
	// Late has the dips for which no repair began in time.
	Late []Late
	// Unmet has the expect marks whose counts were never seen.
	Unmet []string
	// Lowest has the fewest instances that answered since the floor was first reached,
	// by service.
	Lowest map[string]int
	// Commands and Faults count those that silenced an instance. Dials counts all
	// dials.
	Commands, Faults, Dials int
	Seconds                 float64
}

// Broken reports whether the log shows a violation.
func (v *Verdict) Broken() bool { return len(v.Violations) > 0 || len(v.Late) > 0 || len(v.Unmet) > 0 }

// Judge returns the verdict on the records of a log. It returns ErrUnusable if they
// prove nothing.
func Judge(records []history.Record, options Options) (*Verdict, error) {
	line, err := read(records, options.BlindAfter)
	if err != nil {
		return nil, err
	}
	if len(line.blind) > 0 {
		worst := slices.MaxFunc(line.blind, func(a, b history.Record) int {
			if a.Longest < b.Longest {
				return -1
			}
			return 1
		})
		return nil, fmt.Errorf("%w: it was blind %d times for more than %.1f s, the longest %.3f s before %.3f at %s",
			ErrUnusable, len(line.blind), options.BlindAfter, worst.Longest, worst.T, worst.Address)
	}
	if len(line.floors) == 0 {
		return nil, fmt.Errorf("%w: it says no floors", ErrUnusable)
	}
	verdict := &Verdict{Dials: line.dials, Seconds: line.end}
	for _, s := range line.silences {
		switch {
		case !s.event:
		case s.fault != nil:
			verdict.Faults++
		default:
			verdict.Commands++
			if violation, ok := line.breach(s); ok {
				verdict.Violations = append(verdict.Violations, violation)
			}
		}
	}
	verdict.Dips = line.dips()
	verdict.Late = line.late(verdict.Dips, options.FixWithin)
	verdict.Lowest = line.lowest()
	verdict.Unmet = line.unmet(options.ExpectWithin)
	return verdict, nil
}

// breach reports whether the command that caused s took a service below its floor. Before the
// command, `before` instances answered, and s was one of them. So the rest is below
// min(floor, before) exactly if it is below the floor.
func (l *timeline) breach(s silence) (Violation, bool) {
	floor := l.floorAt(s.service, s.ended)
	from, to := s.ended, s.ended
	if s.instant() {
		from = s.began // the port closed somewhere in this span; others count if they answered in any part of it
	}
	var others []string
	after := 0
	for node := range l.instances[s.service] {
		if node == s.node {
			continue
		}
		if l.counts(s.service, node, from, to) {
			after++
		} else {
			others = append(others, node)
		}
	}
	if !l.counted(s) {
		return Violation{}, false
	}
	if after >= floor {
		return Violation{}, false
	}
	sort.Strings(others)
	message := fmt.Sprintf("%.3f: a command silenced %s on %s (%s: %s) and left %d answering, floor in force %d",
		s.ended, s.service, s.node, s.address, s.reason, after, floor)
	if len(others) > 0 {
		message += "; silent then: " + strings.Join(others, ", ")
	}
	if last := l.lastApplied(to); last != "" {
		message += "; last applied: " + last
	}
	return Violation{T: s.ended, Service: s.service, Node: s.node, After: after, Floor: floor, Message: message}, true
}

// counts reports whether an instance counts as answering at any moment of [from, to].
func (l *timeline) counts(service, node string, from, to float64) bool {
	for _, s := range l.silences {
		if s.service != service || s.node != node || !s.covers(from, to) {
			continue
		}
		if s.event && s.fault != nil && to < s.ended+2*l.start.Heartbeat {
			continue // the cluster cannot know of this fault yet
		}
		return false
	}
	return true
}

// counted reports whether the instance of s answered before s. If another of its
// addresses was already silent, the command took nothing away.
func (l *timeline) counted(s silence) bool {
	for _, other := range l.silences {
		if other.service == s.service && other.node == s.node && other.address != s.address &&
			(other.ended < s.ended || other.ended == s.ended && other.address < s.address) && s.ended <= other.last {
			return false
		}
	}
	return true
}

func (l *timeline) lastApplied(t float64) string {
	text := ""
	for _, r := range l.applied {
		if r.T <= t {
			text = r.Text
		}
	}
	return text
}
