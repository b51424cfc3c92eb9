package reasons

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"time"

	"roster/proto/duration"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

// catalogs has the templates by code, one catalog for each part of Roster.
var catalogs = []map[string]string{
	nodeTexts,
	placementTexts,
	rolloutTexts,
	whatIfTexts,
	guardTexts,
	maintenanceTexts,
	statusTexts,
	findingTexts,
	incidentTexts,
	noticeTexts,
	dnsTexts,
	rendererTexts,
	balancerTexts,
	verifierTexts,
	doctorTexts,
	figureTexts,
	daemonTexts,
	identityTexts,
	evidenceTexts,
	userTexts,
	scaleTexts,
	sessionTexts,
	refusalTexts,
	partTexts,
	eventTexts(),
	causeTexts,
}

// functions are the functions for templates, in addition to those of
// text/template.
var functions = template.FuncMap{
	"plural":   plural,
	"list":     list,
	"either":   either,
	"nodes":    nodes,
	"pools":    pools,
	"subject":  subject,
	"action":   action,
	"part":     part,
	"scope":    scope,
	"join":     strings.Join,
	"left":     left,
	"several":  several,
	"series":   series,
	"amount":   amount,
	"load":     load,
	"checked":  CheckMessage,
	"reported": reported,
	"state":    stateOn,
	"fault":    testFault,
	"test":     TestName,
}

// unshown returns a part of a template that prints nothing. It names arguments that only scripts read, so
// that docs/reference/reasons.md lists them.
func unshown(names ...string) string {
	var text strings.Builder
	for _, name := range names {
		text.WriteString("{{if ." + name + "}}{{end}}")
	}
	return text.String()
}

// mostNamed is the maximum number of names in a text. Further names are only
// counted. The arguments of the reason have all names.
const mostNamed = 8

// plural returns a count with its noun, such as "1 node" or "3 nodes".
func plural(count, noun string) (string, error) {
	n, err := strconv.ParseUint(count, 10, 64)
	if err != nil {
		return "", err
	}
	return english.Count(n, noun), nil
}

// left returns a text such as "2 imap sessions, 12 queued messages". sessions
// has the form `imap=2,jmap=1`. tasks lists the services that have jobs instead. Each may be empty.
func left(sessions, tasks, messages string) (string, error) {
	var parts []string
	add := func(count, noun string) error {
		text, err := plural(count, noun)
		parts = append(parts, text)
		return err
	}
	for _, one := range strings.FieldsFunc(sessions, func(r rune) bool { return r == ',' }) {
		service, count, _ := strings.Cut(one, "=")
		noun := service + " session"
		if slices.Contains(strings.Split(tasks, ","), service) {
			noun = service + " job"
		}
		if count == Uncounted {
			parts = append(parts, "an unknown number of "+noun+"s")
		} else if err := add(count, noun); err != nil {
			return "", err
		}
	}
	switch messages {
	case "":
	case Uncounted:
		parts = append(parts, "messages that nobody could count")
	default:
		if err := add(messages, "queued message"); err != nil {
			return "", err
		}
	}
	return strings.Join(parts, ", "), nil
}

// list returns "a", "a and b", "a, b and c" or "a, b and 4 more".
func list(values string) string { return english.Some(strings.Split(values, ","), mostNamed) }

// several reports whether an argument is a list with more than one name.
func several(names any) bool {
	text, _ := names.(string)
	return strings.Contains(text, ",")
}

// either returns "a", "a or b" or "a, b or c".
func either(values string) string { return english.Or(strings.Split(values, ",")) }

// nodes returns the nodes of a reason with the right form of a verb: "mail-1
// is", "mail-1 and mail-2 are" or "3 nodes are". The nodes are in the argument
// node, nodes or count.
func nodes(data map[string]any, verb ...string) string {
	node, _ := data["node"].(string)
	text, one := cmp.Or(node, noValue), true
	if all, several := data["nodes"].(string); several {
		text, one = list(all), !strings.Contains(all, ",")
	} else if count, counted := data["count"].(string); counted {
		text, one = count+" nodes", false
		if count == "1" {
			text, one = "1 node", true
		}
	}
	if len(verb) < 2 {
		return text
	}
	if one {
		return text + " " + verb[0]
	}
	return text + " " + verb[1]
}

// subject returns names with the right form of a verb: "imap is" or "imap and jmap are".
func subject(names, one, more string) string {
	if several(names) {
		return list(names) + " " + more
	}
	return names + " " + one
}

// pools returns "pool mail wants" or "pools mail and web want".
func pools(names, one, more string) string {
	if strings.Contains(names, ",") {
		return "pools " + list(names) + " " + more
	}
	return "pool " + names + " " + one
}

// action returns the verb for a move.
func action(word string) string {
	switch word {
	case "undrain":
		return "cancel the drain of"
	case "change_pool":
		return "change the pool of"
	}
	return word
}

// scope describes the scope of a freeze: "the whole cluster" or "node mail-1".
func scope(name string) string {
	if name == "all" {
		return "the whole cluster"
	}
	return strings.Replace(name, ":", " ", 1)
}

// part describes the nodes that a floor is for. "region=a,zone=a1|a2" becomes
// "region a and zone a1 or a2". An empty value means nodes without this label.
func part(name string) string {
	words := strings.Split(name, ",")
	for i, word := range words {
		key, values, _ := strings.Cut(word, "=")
		words[i] = key + " " + english.Or(strings.Split(values, "|"))
		if values == "" {
			words[i] = "no " + key
		}
	}
	return english.And(words)
}

// argumentText returns the value of an argument as it appears in a text. Points in
// time are in UTC, with the word UTC. The date is omitted if the time is near;
// the arguments `age` and `left` have the distance from now. For callers, only
// the name is shown: `anna` for `roster://mail/admin/anna`.
func argumentText(r *v1.Reason, name string) string {
	value := r.GetArgs()[name]
	switch name {
	case "since":
		return clock(value, r.GetArgs()["age"])
	case "until":
		return clock(value, r.GetArgs()["left"])
	case "duration", "slowest", "timeout":
		return rounded(value)
	case "actor":
		if user := value[strings.LastIndexByte(value, '/')+1:]; user != "local" {
			return user
		}
		return "an operator" // a cluster without certificates knows no names
	}
	return value
}

// rounded returns a duration as people say it: 400ms, 1.1s or 1m12s.
func rounded(exact string) string {
	d, err := time.ParseDuration(exact)
	switch {
	case err != nil || d < time.Second:
		return exact
	case d < 10*time.Second:
		return d.Round(time.Second / 10).String()
	}
	return duration.Seconds(d)
}

func clock(at, distance string) string {
	t, err := time.Parse(time.RFC3339, at)
	if err != nil {
		return at
	}
	if near, err := time.ParseDuration(distance); err == nil && near <= 12*time.Hour {
		return t.UTC().Format(time.TimeOnly) + " UTC"
	}
	return t.UTC().Format(time.DateTime) + " UTC"
}
