package verify

import v1 "roster/proto/roster/v1"

// State is the verdict on a whole round. Its number is the exit code of a monitoring plugin.
type State int

const (
	// OK means that everything has passed.
	OK State = iota
	// Warning means that something has passed, and the rest was not tried.
	Warning
	// Critical means that something has failed.
	Critical
	// Unknown means that the round has stopped, or has tried nothing.
	Unknown
)

// String returns the word that monitoring plugins print.
func (s State) String() string { return [...]string{"OK", "WARNING", "CRITICAL", "UNKNOWN"}[s] }

// Summary counts the results of a round.
type Summary struct {
	State                    State
	Passed, Failed, NotTried int
}

// Summarize returns the summary of a round.
func Summarize(round *v1.VerifyRound) (s Summary) {
	for _, r := range round.GetResults() {
		switch r.GetOutcome() {
		case passed:
			s.Passed++
		case failed:
			s.Failed++
		default:
			s.NotTried++
		}
	}
	switch {
	case round.GetFailure() != "", s.Passed+s.Failed == 0:
		s.State = Unknown
	case s.Failed > 0:
		s.State = Critical
	case s.NotTried > 0:
		s.State = Warning
	}
	return s
}
