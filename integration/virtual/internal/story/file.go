package story

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"roster/proto/textfile"

	"github.com/rogpeppe/go-internal/txtar"
)

// A story file is a txtar archive. Each line of its first part has a word, targets and options.
// The other parts are the topologies. docs/develop/simulation.md has an example.

// Format returns the story as a file.
func (s Story) Format() []byte {
	var text strings.Builder
	for line := range strings.Lines(s.Comment) {
		fmt.Fprintln(&text, strings.TrimSpace("# "+line))
	}
	for _, signature := range s.Breaks {
		fmt.Fprintln(&text, "breaks", signature)
	}
	c := s.Cluster
	fmt.Fprintln(&text, join("cluster", c.Services, Options{
		"seed": number(c.Seed), "schema": number(c.Schema), "round-trip": number(c.RoundTrip), "writes": yes(c.Writes), "patient": yes(c.Patient),
		"local": yes(c.Local), "users": c.Users, "latency": duration(c.Latency), "combined": yes(c.Combined), "idle-check": yes(c.IdleCheck),
		"outside": yes(c.Outside), "watchdog": c.Watchdog, "load": number(c.Load), "sessions": number(c.Sessions), "via": c.Via, "busy": number(c.Busy),
		"mailboxes": c.Mailboxes,
	}))
	for _, h := range s.Hosts {
		fmt.Fprintln(&text, join("host", []string{h.ID}, Options{
			"region": h.Region, "zone": h.Zone, "store": h.Store, "member": h.Member, "late": yes(h.Late),
			"capacity": number(h.Capacity), "start": duration(h.Start), "empty": yes(h.Empty),
		}))
	}
	for _, step := range s.Steps {
		fmt.Fprintln(&text, step.At, step)
	}
	for _, e := range s.Expectations {
		fmt.Fprintln(&text, e)
	}
	archive := &txtar.Archive{Comment: []byte(text.String())}
	for _, t := range s.Topologies {
		archive.Files = append(archive.Files, txtar.File{Name: t.Name, Data: t.Source})
	}
	return txtar.Format(archive)
}

// String returns the step as in a file, without its time.
func (s Step) String() string { return join(string(s.Verb), s.Targets, s.Options) }

func join(word string, targets []string, o Options) string {
	words := append([]string{word}, targets...)
	for _, key := range slices.Sorted(maps.Keys(o)) {
		if o[key] != "" {
			words = append(words, key+"="+o[key])
		}
	}
	return strings.Join(words, " ")
}

func number[N uint32 | uint64](n N) string {
	if n == 0 {
		return ""
	}
	return strconv.FormatUint(uint64(n), 10)
}

func duration(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return d.String()
}

func yes(is bool) string {
	if is {
		return "yes"
	}
	return ""
}

// ErrSyntax means that a story file cannot be read.
var ErrSyntax = errors.New("bad story")

// Parse reads a story file. name is for its errors.
func Parse(name string, file []byte) (s Story, _ error) {
	text, notText := textfile.Decode(file)
	if notText != nil {
		return s, fmt.Errorf("%w: %s: %w", ErrSyntax, name, notText)
	}
	archive := txtar.Parse([]byte(strings.ReplaceAll(string(text), "\r\n", "\n")))
	for _, f := range archive.Files {
		s.Topologies = append(s.Topologies, Topology{f.Name, f.Data})
	}
	for i, line := range strings.Split(string(archive.Comment), "\n") {
		if err := s.parseLine(strings.TrimSpace(line)); err != nil {
			return s, fmt.Errorf("%w: %s:%d: %w", ErrSyntax, name, i+1, err)
		}
	}
	if err := s.checkWhole(); err != nil {
		return s, fmt.Errorf("%w: %s: %w", ErrSyntax, name, err)
	}
	slices.SortStableFunc(s.Steps, byTime)
	return s, nil
}

func byTime(a, b Step) int { return cmp.Compare(a.At, b.At) }

func (s *Story) parseLine(line string) error {
	if comment, is := strings.CutPrefix(line, "#"); is {
		s.Comment += strings.TrimSpace(comment) + "\n"
		return nil
	}
	line, _, _ = strings.Cut(line, " #")
	words, o := split(line)
	switch {
	case line == "":
		return nil
	case len(words) < 2:
		return errors.New("a line begins with `breaks`, `cluster`, `host`, `expect` or a time, and has a second word; a topology begins with `-- NAME --`")
	case words[0] == "breaks":
		s.Breaks = append(s.Breaks, words[1:]...)
		return s.check(o)
	case words[0] == "expect":
		return s.parseExpectation(words[1:], o)
	case words[0] == "cluster":
		s.Cluster = Cluster{
			Services: words[1:], Seed: o.Number("seed"), Schema: uint32(o.Number("schema")), RoundTrip: uint32(o.Number("round-trip")),
			Writes: o["writes"] != "", Patient: o["patient"] != "", Local: o["local"] != "", Users: o["users"],
			Latency: o.Duration("latency"), Combined: o["combined"] != "", IdleCheck: o["idle-check"] != "", Outside: o["outside"] != "",
			Watchdog: o["watchdog"], Mailboxes: o["mailboxes"], Load: uint32(o.Number("load")),
			Sessions: uint32(o.Number("sessions")), Via: o["via"], Busy: uint32(o.Number("busy")),
		}
		keys := []string{
			"seed", "schema", "round-trip", "writes", "patient", "local", "users", "latency", "combined", "idle-check", "outside", "watchdog", "load",
			"sessions", "via", "busy", "mailboxes",
		}
		return errors.Join(checkServices(words[1:]), s.check(o, keys...))
	case words[0] == "host" && slices.ContainsFunc(s.Hosts, func(h Host) bool { return h.ID == words[1] }):
		return fmt.Errorf("there is a host %s already; fix: give each host its own id", words[1])
	case words[0] == "host":
		s.Hosts = append(s.Hosts, Host{
			ID: words[1], Region: o["region"], Zone: o["zone"], Store: cmp.Or(o["store"], "a"), Member: o["member"], Late: o["late"] != "",
			Capacity: uint32(o.Number("capacity")), Start: o.Duration("start"), Empty: o["empty"] != "",
		})
		return s.check(o, "region", "zone", "store", "member", "late", "capacity", "start", "empty")
	}
	return s.parseStep(words, o)
}

func split(line string) (words []string, o Options) {
	o = Options{}
	for word := range strings.FieldsSeq(line) {
		if key, value, is := strings.Cut(word, "="); is {
			o[key] = value
		} else {
			words = append(words, word)
		}
	}
	return words, o
}

func (s *Story) parseStep(words []string, o Options) error {
	at, err := time.ParseDuration(words[0])
	if err != nil || at < 0 {
		return fmt.Errorf("%q is not `breaks`, `cluster`, `host`, `expect`, or a time such as 20s", words[0])
	}
	step := Step{At: at, Verb: Verb(words[1]), Targets: words[2:], Options: o}
	kind, known := kinds[step.Verb]
	if !known {
		return fmt.Errorf("there is no step %q; the steps are %v", step.Verb, Verbs())
	}
	if err := s.checkTargets(step, kind.targets); err != nil {
		return err
	}
	s.Steps = append(s.Steps, step)
	return s.checkOptions(step, kind)
}
