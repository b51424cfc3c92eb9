package virtual

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

// sighting is something that a line `expect` can ask for. until is zero while it lasts.
type sighting struct {
	source, text string
	from, until  time.Time
}

// sights has the texts of the sightings of one moment.
type sights map[string]bool

func (s sights) add(words ...string) { s[strings.TrimSpace(strings.Join(words, " "))] = true }

// shows notes all that a source shows from now on.
func (j *journal) shows(source string, now sights) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for i, s := range j.sightings {
		if !s.until.IsZero() || s.source != source {
			continue
		}
		if !now[s.text] {
			j.sightings[i].until = time.Now()
		}
		delete(now, s.text)
	}
	for _, text := range slices.Sorted(maps.Keys(now)) {
		j.sightings = append(j.sightings, sighting{source: source, text: text, from: time.Now()})
	}
}

// happens notes a sighting of this moment alone.
func (j *journal) happens(words ...string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.sightings = append(j.sightings, sighting{text: strings.TrimSpace(strings.Join(words, " ")), from: time.Now(), until: time.Now()})
}

// seenSince returns the sightings from a time on. The journal is locked.
func (j *journal) seenSince(zero time.Time) (all []story.Sighting) {
	for _, s := range j.sightings {
		until := story.Forever
		if !s.until.IsZero() {
			until = s.until.Sub(zero)
		}
		if until >= 0 {
			all = append(all, story.Sighting{Text: s.text, From: max(0, s.from.Sub(zero)), Until: until})
		}
	}
	return all
}

func (w *world) sightsOf(look *judge.Observation) sights {
	s, working := sights{}, map[string]int{}
	for _, h := range w.hosts {
		seen := look.Hosts[h.ID]
		s.addHost(h, seen)
		for service, i := range seen.Services {
			if i.State == judge.Works && !i.Standby {
				working[service]++
			}
		}
	}
	for _, service := range w.story.Cluster.Services {
		s.add("working", service, fmt.Sprint(working[service]))
	}
	for _, p := range look.Pools {
		if p.Max > 0 {
			s.add("size", p.Name, fmt.Sprint(p.Size))
		}
	}
	if look.Leader {
		s.add("leader", look.Leads)
	}
	s.addClients(look)
	s.addSessions(look, w.story.Stores())
	return s
}

func (s sights) addHost(h *host, seen judge.Host) {
	for _, d := range h.daemons {
		s.add("host", h.ID, d.service, string(seen.Services[d.service].State))
		for _, m := range d.queue {
			if m.held {
				s.add("mail", h.ID, "held")
			} else if m.deferred {
				s.add("mail", h.ID, "queued")
			}
		}
	}
	if seen.Work {
		s.add("command", h.ID)
	}
	if seen.Dovecot.Fenced {
		s.add("fence", h.ID)
	}
}

func (s sights) addClients(look *judge.Observation) {
	for _, a := range look.Attempts {
		for _, node := range a.Targets {
			s.add("clients", node, a.Service, string(a.Path))
		}
		if look.Failing(a) > 0 {
			s.add("failures", a.Service, string(a.Path))
		}
	}
	logins := map[judge.Login]string{judge.LoginWorks: "work", judge.LoginWaits: "wait", judge.LoginFails: "fail", judge.LoginLoops: "loop"}
	for _, u := range look.Users {
		subject := "users"
		if u.IsVerifier {
			subject = "test-account"
		} else if !u.NoHost {
			s.add("logins", logins[u.Login])
		}
		if u.Kicked {
			s.add("kicked")
		}
		for _, o := range u.Open {
			if o.Alone {
				s.add(subject, o.Node)
			}
		}
	}
}

func sightsOfStatus(status *v1.Status) sights {
	s := sights{}
	state := strings.NewReplacer("_", "-", " ", "-").Replace(enum.Word(status.GetState()))
	if status.GetPlannedWork() {
		state += " planned"
	}
	s.add("status", state)
	s.addReasons(status.GetSentences()...)
	for _, f := range status.GetFindings() {
		s.addReasons(f.GetActions()...)
	}
	for _, effect := range effectsIn(status) {
		s.add("effect", effect.GetCode())
	}
	for _, n := range status.GetMaintenance().GetNodes() {
		s.addReasons(n.GetWaiting(), n.GetFailure())
	}
	return s
}

func (s sights) addReasons(all ...*v1.Reason) {
	for _, r := range all {
		if r == nil {
			continue
		}
		for node := range strings.SplitSeq(cmp.Or(r.GetArgs()["node"], r.GetArgs()["nodes"]), ",") {
			s.add("reason", r.GetCode(), node)
		}
		s.addReasons(r.GetDetails()...)
	}
}

// unmet returns a violation for each expectation that a run has not met.
func unmet(s story.Story, r result) (all []violation) {
	for _, e := range s.Expectations {
		if !e.Holds(r.Seen) {
			all = append(all, violation{At: r.Simulated, Signature: "expect", Text: fmt.Sprintf("`%s` does not hold", e)})
		}
	}
	return all
}

// sightings returns a line for each thing that a run has shown, with its times in seconds.
func (r result) sightings() string {
	times := map[string]string{}
	for _, s := range r.Seen {
		times[s.Text] += fmt.Sprintf(" %.0f", s.From.Seconds())
		if s.Until == story.Forever {
			times[s.Text] += "-"
		} else if s.Until > s.From {
			times[s.Text] += fmt.Sprintf("-%.0f", s.Until.Seconds())
		}
	}
	var text strings.Builder
	for _, what := range slices.Sorted(maps.Keys(times)) {
		fmt.Fprintf(&text, "%s:%s\n", what, times[what])
	}
	return text.String()
}

func TestEachStoryHasExpectations(t *testing.T) {
	reference, err := os.ReadFile("../../docs/reference/reasons.md")
	if err != nil {
		t.Fatal(err)
	}
	all := stories(t, "stories")
	maps.Copy(all, stories(t, "known"))
	for path, s := range all {
		if len(s.Expectations) == 0 {
			t.Errorf("%s expects nothing; fix: add a line `expect` that shows its subject", path)
		}
		for _, e := range s.Expectations {
			if e.Words[0] == "reason" && len(e.Words) > 1 && !strings.Contains(string(reference), "\n| "+e.Words[1]+" |") {
				t.Errorf("%s: there is no reason %s", path, e.Words[1])
			}
		}
	}
}
