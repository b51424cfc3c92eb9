// Package reasons turns reasons into English text. Packages that decide pass codes
// with arguments, and never read such a text. Agents write their own messages,
// which reasons quote; only agenttext.go and internal/diagnosis read those.
//
// Each part of Roster has a catalog file here, with a constant for each code
// and a template for its text. docs/reference/reasons.md lists all codes. A test writes
// that file.
//
// A text is one clause. It begins with a lower-case letter or a name, and has
// no full stop at its end: `mail-1 is down`. It names the node, service and
// pool that it is about, so that people understand it without context. Callers
// write it after a colon or into a table. If it is a whole sentence, they add
// the full stop.
//
// Readers know only the terms of docs/start/concepts.md. So a text explains any other term, and has no
// word that only the code uses. If no argument names the subject, write "the node" or "the service"
// instead of "it".
//
// A reason can have other reasons as details. If the template does not use
// them, they follow the text: `imap stays on mail-2: mail-1 is down`.
//
// In a template, `; fix: ` begins the advice. [CutFix] renders the two parts apart.
//
// Arguments have the same names in all codes: node, nodes, service, services,
// pool, pools, part (`region=a,zone=a1|a2`), floor, ready, actor. Lists are
// separated by commas. Points in time are in RFC 3339 and UTC, and are called
// since or until. Durations have the form `1m30s`. Arguments that do not apply
// are absent.
package reasons

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"text/template"
	"time"

	"roster/proto/duration"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

// New returns a reason. args has names and values in turn. New omits arguments
// with an empty value.
func New(code string, args ...string) *v1.Reason {
	r := &v1.Reason{Code: code}
	for i := 0; i+1 < len(args); i += 2 {
		if args[i+1] == "" {
			continue
		}
		if r.Args == nil {
			r.Args = make(map[string]string, len(args)/2)
		}
		r.Args[args[i]] = args[i+1]
	}
	return r
}

// With adds details to a reason and returns it. It ignores details that are
// nil. Use it only on a reason that New has just returned, because it changes
// that reason.
func With(r *v1.Reason, details ...*v1.Reason) *v1.Reason {
	for _, d := range details {
		if d != nil {
			r.Details = append(r.Details, d)
		}
	}
	return r
}

// Key returns the code, the arguments and the details as one text, such as
// `NODE_DOWN node=mail-1`. Equal reasons have equal keys.
func Key(r *v1.Reason) string {
	if r == nil {
		return ""
	}
	key := make([]byte, 0, 64)
	return string(appendKey(key, r))
}

// Keys returns the key of each reason.
func Keys(rs []*v1.Reason) []string {
	keys := make([]string, len(rs))
	for i, r := range rs {
		keys[i] = Key(r)
	}
	return keys
}

func appendKey(key []byte, r *v1.Reason) []byte {
	if r.GetCode() == "" {
		return append(key, r.GetText()...)
	}
	key = append(key, r.GetCode()...)
	names := make([]string, 0, 8)
	for name := range r.GetArgs() {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		key = append(append(append(append(key, ' '), name...), '='), r.GetArgs()[name]...)
	}
	for i, d := range r.GetDetails() {
		if i == 0 {
			key = append(key, " ("...)
		} else {
			key = append(key, "; "...)
		}
		key = appendKey(key, d)
	}
	if len(r.GetDetails()) > 0 {
		key = append(key, ')')
	}
	return key
}

// Quoted is the code of a text that a person or another program wrote.
const Quoted = "QUOTED"

// Quote returns a reason for a text that a person or another program wrote. It
// returns nil for an empty text.
func Quote(text string) *v1.Reason {
	if text == "" {
		return nil
	}
	return New(Quoted, "text", text)
}

// List returns values as an argument. In a template, {{list .names}} shows
// them.
func List(values []string) string { return strings.Join(values, ",") }

// Number returns a number as an argument.
func Number[N english.Integer](n N) string { return fmt.Sprint(n) }

// NumberOrEmpty is like Number, but returns "" for 0, so that New omits the argument.
func NumberOrEmpty[N english.Integer](n N) string {
	if n == 0 {
		return ""
	}
	return Number(n)
}

// Uncounted is the argument for a number that is not known.
const Uncounted = "uncounted"

// Time returns a point in time as an argument. The zero time becomes "".
func Time(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}

// Duration returns a duration as an argument.
func Duration(d time.Duration) string { return duration.Text(d) }

// Flag returns a boolean as an argument. false becomes "".
func Flag(is bool) string {
	if is {
		return "true"
	}
	return ""
}

// noValue is what a template prints for an absent argument, and unknown is what a text has instead.
const noValue, unknown = "<no value>", "(unknown)"

// Text returns the English text of a reason. The text of nil is empty. A reason from another version
// of Roster may lack an argument, and so may the text that it brings along.
func Text(r *v1.Reason) string {
	if r == nil {
		return ""
	}
	if r.GetCode() == Quoted && r.GetText() == "" {
		return r.GetArgs()["text"]
	}
	text := r.GetText()
	if text == "" {
		text, _ = render(r)
	}
	return strings.ReplaceAll(text, noValue, unknown)
}

// Lacking returns the reason or detail that lacks an argument of its text, or nil. It is for tests,
// since Text hides that.
func Lacking(r *v1.Reason) *v1.Reason {
	for _, detail := range r.GetDetails() {
		if found := Lacking(detail); found != nil {
			return found
		}
	}
	if r == nil || r.GetCode() == Quoted {
		return nil
	}
	if text, err := render(r); err != nil || strings.Contains(text, noValue) {
		return r
	}
	return nil
}

// render fills in the template of a reason. If that is not possible, it returns the key.
func render(r *v1.Reason) (string, error) {
	t := templates().find(r.GetCode())
	if t == nil {
		return Key(r), nil
	}
	return execute(t, r, Texts(r.GetDetails()))
}

func execute(t *template.Template, r *v1.Reason, details []string) (string, error) {
	data := make(map[string]any, len(r.GetArgs())+1)
	for name := range r.GetArgs() {
		data[name] = argumentText(r, name)
	}
	if len(details) > 0 {
		data["details"] = details
	}
	var out strings.Builder
	if err := t.Execute(&out, data); err != nil {
		return Key(r), err
	}
	return out.String(), nil
}

// Texts returns the text of each reason.
func Texts(rs []*v1.Reason) []string {
	if rs == nil {
		return nil
	}
	texts := make([]string, len(rs))
	for i, r := range rs {
		texts[i] = Text(r)
	}
	return texts
}

// templates returns the templates of all catalogs.
var templates = sync.OnceValue(func() templateSet { return newTemplateSet(beforeFix) })

// templateSet has a function for each code, which parses its template at the first call. A program
// needs few templates, and all of them together take several megabytes.
type templateSet map[string]func() *template.Template

// find returns the template of a code, or nil if the code is from another version of Roster.
func (s templateSet) find(code string) *template.Template {
	if parse := s[code]; parse != nil {
		return parse()
	}
	return nil
}

// newTemplateSet returns the templates of the catalogs, with a separator between each cause and its fix.
func newTemplateSet(separator string) templateSet {
	all := templateSet{}
	for _, catalog := range catalogs {
		for code, text := range catalog {
			if all[code] != nil {
				panic("two reasons have the code " + code)
			}
			all[code] = sync.OnceValue(func() *template.Template { return parseTemplate(code, text, separator) })
		}
	}
	return all
}

func parseTemplate(code, text, separator string) *template.Template {
	if !strings.Contains(text, ".details") {
		text += `{{with .details}}: {{join . "; "}}{{end}}`
	}
	text = strings.ReplaceAll(text, beforeFix, separator)
	return template.Must(template.New(code).Funcs(functions).Option("missingkey=zero").Parse(text))
}
