package reasons

import (
	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

// The states of a service on a node, as people read them. The web page has the same words in health.js.
const (
	WordReady    = "ready"
	WordSick     = "sick"
	WordUnsteady = "unsteady"
	WordStopped  = "does not listen"
	WordDown     = "down"
	WordUnknown  = "health unknown"
)

// ServiceWord returns the state of a service on a node, for people. signal is the one that gives the grade.
func ServiceWord(grade v1.Grade, signal string) string { return serviceWord(enum.Word(grade), signal) }

// serviceWord takes the grade as the argument of a reason has it.
func serviceWord(grade, signal string) string {
	switch {
	case grade == "good":
		return WordReady
	case grade == "unknown":
		return WordUnknown
	case grade == "unsteady":
		return WordUnsteady
	case signal == "heard":
		return WordDown
	case grade == "gone":
		return WordStopped
	case signal == "answers", signal == "works", signal == "idle-check":
		return WordSick
	}
	return WordReady + ", with a warning about its " + testOf(signal).name
}

// test is a signal as people know it.
type test struct {
	name string
	// ifFalse and ifUnknown say what has happened.
	ifFalse, ifUnknown string
}

// tests has the test for each signal of package health.
var tests = map[string]test{
	"heard":       {"agent", "its agent does not report", "it is unknown whether its agent runs"},
	"listens":     {"port", "it accepts no connections", "it is unknown whether it listens"},
	"answers":     {"probe", "its probe fails", "its probe has no result"},
	"works":       {"check", "its check fails", "its check has no result"},
	"steady":      {"history", "it fails again and again", "it is unknown whether it fails again and again"},
	"idle-check":  {"check", "its check fails while its daemon is stopped", "its check has no result while its daemon is stopped"},
	"space":       {"disk space", "its store has no space for new mail", "the free space of its store is unknown"},
	"certificate": {"certificate", "clients refuse its certificate", "its certificate is unknown"},
	"sender":      {"sender address", "receivers may refuse its mail", "it is unknown whether receivers accept its mail"},
	"guard":       {"guard", "its Dovecot can open the users of other nodes", "it is unknown which users its Dovecot opens"},
}

// testOf also takes a signal of a newer version of Roster.
func testOf(signal string) test {
	if known, is := tests[signal]; is {
		return known
	}
	return test{signal, "its test " + signal + " fails", "its test " + signal + " has no result"}
}

// TestName returns the name that people read for a signal, such as "check" for `works`.
func TestName(signal string) string { return testOf(signal).name }

// TestFault says what has happened if a signal is not true, such as "its check fails".
func TestFault(s *v1.Signal) string { return testFault(s.GetName(), enum.Word(s.GetValue())) }

// testFault takes the value of the signal as the argument of a reason has it.
func testFault(signal, result string) string {
	if result == "false" {
		return testOf(signal).ifFalse
	}
	return testOf(signal).ifUnknown
}

// stateOn returns a clause such as "imap is sick on mail-1" or "imap and pop3 do not listen on mail-1".
func stateOn(services, nodes, grade, signal string) string {
	where := " on " + list(nodes)
	switch word := serviceWord(grade, signal); word {
	case WordUnknown:
		return "the health of " + list(services) + where + " is unknown"
	case WordStopped:
		return subject(services, "does", "do") + " not listen" + where
	case WordReady, WordUnsteady, WordSick, WordDown:
		return subject(services, "is", "are") + " " + word + where
	}
	return subject(services, "is", "are") + " ready" + where + ", with a warning"
}

// reported describes a state in an agent's report. The agent has one state for a failed probe and a failed start.
func reported(state string) string {
	switch state {
	case "failing":
		return "that the service is sick or cannot start"
	case "serving":
		return "that the service is " + WordReady
	case "stopped", "starting", "draining", "drained":
		return "that the service is " + state
	}
	return "the state " + state
}
