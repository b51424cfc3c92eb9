package story

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"roster/fsm"
	"roster/proto/reasons"
)

// Expectation is a line `expect`. It says what a run must show, so that a story cannot pass without
// reaching its subject.
type Expectation struct {
	// When is Always, Never, or empty for "at some time".
	When string
	// Words are the first words of a Sighting. The word Any matches each word.
	Words []string
	// From and Until limit the time. If Until is 0, that is the end of the run.
	From, Until time.Duration
}

// Words of an expectation.
const (
	Always = "always"
	Never  = "never"
	Any    = "*"
)

// Sighting is something that a run has shown, at one moment or for a time.
type Sighting struct {
	Text        string
	From, Until time.Duration
}

// Forever is the end of a Sighting that lasts until the end of the run.
const Forever = time.Duration(math.MaxInt64)

// Holds reports whether an expectation is met. The sightings are sorted by their beginning.
func (e Expectation) Holds(seen []Sighting) bool {
	until := cmp.Or(e.Until, Forever)
	found, covered := false, e.From
	for _, s := range seen {
		if !e.matches(s.Text) || s.Until < e.From || s.From > until {
			continue
		}
		found = true
		if s.From <= covered {
			covered = max(covered, s.Until)
		}
	}
	switch e.When {
	case Always:
		return covered >= until
	case Never:
		return !found
	}
	return found
}

func (e Expectation) matches(text string) bool {
	words := strings.Fields(text)
	return slices.EqualFunc(e.Words, words[:min(len(words), len(e.Words))], func(want, is string) bool { return want == is || want == Any })
}

// String returns the expectation as in a file.
func (e Expectation) String() string {
	return join(strings.TrimSpace("expect "+e.When), e.Words, Options{"from": duration(e.From), "until": duration(e.Until)})
}

func (s *Story) parseExpectation(words []string, o Options) error {
	e := Expectation{Words: words, From: o.Duration("from"), Until: o.Duration("until")}
	if len(words) > 1 && slices.Contains([]string{Always, Never}, words[0]) {
		e.When, e.Words = words[0], words[1:]
	}
	if e.Until != 0 && e.Until <= e.From {
		return errors.New("`until` must be later than `from`")
	}
	s.Expectations = append(s.Expectations, e)
	return errors.Join(s.checkWords(e.Words), s.check(o, "from", "until"))
}

// subjects returns the first words of sightings, each with the values of its further words. A nil
// list allows any word.
func (s *Story) subjects() map[string][][]string {
	nodes, offered := s.hostIDs(), s.Cluster.Services
	paths := []string{"gate", "agent", "dns", "haproxy", "nginx", "list"}
	// These events have no text of their own.
	events := append(reasons.EventKinds(), fsm.EventFreezeCreated, fsm.EventFreezeExpired, fsm.EventSafeModeEntered,
		fsm.EventSafeModeChanged, fsm.EventSafeModeExited, fsm.EventPlanApproved)
	return map[string][][]string{
		"host":     {nodes, offered, {"works", "sick", "refused", "closed", "dead", "never-worked", "silent"}},
		"working":  {offered, nil},
		"clients":  {nodes, offered, paths},
		"failures": {offered, paths},
		"cut":      {nodes, offered},
		"ended":    {nodes, offered},
		"stray":    {nodes, offered},
		"replaced": {nodes},
		"emptied":  {nodes},
		"users":    {nodes},
		"logins":   {{"work", "wait", "fail", "loop"}},
		"mail":     {nodes, {"queued", "held"}},
		"command":  {nodes},
		"fence":    {nodes},
		"leader":   {Members},
		"status":   {{"ok", "degraded", "safe-mode", "frozen", "floor-broken", "no-quorum"}, {"planned"}},
		"reason":   {nil, nodes},
		"event":    {events, append([]string{"-"}, nodes...), offered},
		"refused":  {nil, nil},
		"size":     {nil, nil},

		"test-account": {nodes},
		"kicked":       {},

		"sessions": {{"even", "uneven"}},
		"given-up": {nil, nodes},
		"overfull": {nodes},
		"avoided":  {nodes, paths},

		"incidents": {nil},
		"cause":     {nil},
		"period":    {nil, nil},
		"recovery":  {nil},
		"step":      {nil},
		"effect":    {nil},
		"incident":  {{"fault", "planned", "unknown"}, nil, nil, nil},
	}
}

// checkWords refuses words that no sighting can have. With `never`, a misspelled one would always pass.
func (s *Story) checkWords(words []string) error {
	subjects := s.subjects()
	values, known := subjects[words[0]]
	if !known {
		return fmt.Errorf("%q cannot be expected; fix: begin with one of %v", words[0], slices.Sorted(maps.Keys(subjects)))
	}
	if len(words)-1 > len(values) {
		return fmt.Errorf("at most %d words follow %q", len(values), words[0])
	}
	for i, word := range words[1:] {
		if values[i] != nil && word != Any && !slices.Contains(values[i], word) {
			return fmt.Errorf("%q is not one of %v", word, values[i])
		}
	}
	return nil
}
