package redact

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"roster/proto/readable"
)

const (
	// shortest is the length of the shortest value, or piece of a value, that is removed.
	shortest = 3
	// distinct is the length from which a value is unlikely to be a part of another word.
	distinct = 6
)

// common matches a value that Roster's own words may have: a word or a number.
var common = regexp.MustCompile(`^([A-Z]?[a-z]{0,11}|[A-Z]{0,11}|[\d.]{0,11})$`)

// Value is a known secret.
type Value struct {
	// spellings has the secret as programs print it, and encoded has it as protocols send it.
	spellings, encoded []string
	// ordinary is true if the secret could also be a word, a number or a name. It is then removed only
	// where a text quotes another program.
	ordinary bool
}

// NewValue prepares a secret for Values. names are those of the node, its daemons and its services.
func NewValue(secret string, names []string) Value {
	if len(secret) < shortest {
		return Value{}
	}
	inName := slices.ContainsFunc(names, func(name string) bool { return strings.Contains(name, secret) })
	return Value{spellingsOf(secret), encodingsOf(secret), inName || len(secret) < distinct || common.MatchString(secret)}
}

func spellingsOf(secret string) []string {
	inJSON, _ := json.Marshal(secret) // a string has no errors
	all := []string{
		secret, readable.Line(secret, len(secret)), strings.Join(strings.Fields(secret), " "),
		inside(strconv.Quote(secret)), inside(string(inJSON)), strings.ReplaceAll(secret, "'", `'\''`),
		url.QueryEscape(secret), url.PathEscape(secret), strings.ReplaceAll(url.QueryEscape(secret), "+", "%20"), url.User(secret).String(),
	}
	for _, one := range all { // the agent quotes some outputs again
		all = append(all, inside(strconv.Quote(one)))
	}
	return longestFirst(all, shortest)
}

func inside(quoted string) string { return quoted[1 : len(quoted)-1] }

// encodingsOf returns a secret in hex and in base64. A login has other bytes around it, which give three
// different spellings in base64. Their first and last characters depend on those bytes, and are left out.
func encodingsOf(secret string) []string {
	all := []string{hex.EncodeToString([]byte(secret)), base64.StdEncoding.EncodeToString([]byte(secret))}
	for _, alphabet := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
		for before := range 3 {
			whole := alphabet.EncodeToString(append(make([]byte, before), secret...))
			all = append(all, whole[(8*before+5)/6:8*(before+len(secret))/6])
		}
	}
	return longestFirst(all, distinct)
}

func longestFirst(all []string, least int) []string {
	all = slices.DeleteFunc(all, func(one string) bool { return len(one) < least })
	slices.SortFunc(all, func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	return slices.Compact(all)
}

// Gap must take the place of each part that is cut from a text. Values looks for the pieces of a secret beside it.
const Gap = "…"

// gap matches where a part of a text is missing: it was too long, or had a form or an address. A cut may
// have split a character, whose other bytes are then escaped.
var gap = regexp.MustCompile(`(?:\\x\w\w)* *` + Gap + ` *(?:\\x\w\w)*|` + Removed)

// Values returns a text with the word REMOVED in the place of each known secret. The text may have been
// shortened before, so a piece of a secret beside a gap goes too.
func Values(text string, known []Value) string {
	if len(known) == 0 {
		return text
	}
	quoteStart := outputStart(text)
	if at := strings.IndexByte(text[:quoteStart], '"'); at >= 0 {
		quoteStart = at
	}
	m := marked{text: text, secret: make([]bool, len(text)), gaps: gap.FindAllStringIndex(text, -1)}
	for _, v := range known {
		from := 0
		if v.ordinary {
			from = quoteStart
		}
		for _, spelling := range v.spellings {
			m.mark(spelling, from)
		}
		for _, encoded := range v.encoded {
			m.mark(encoded, 0)
		}
	}
	return m.String()
}

// marked is a text whose secret bytes are marked. Secrets may overlap, so none is replaced before all are found.
type marked struct {
	text   string
	secret []bool
	gaps   [][]int
}

// mark marks a spelling and its pieces, from some place on.
func (m marked) mark(spelling string, from int) {
	set := func(start, end int) {
		if start < from {
			return
		}
		for i := start; i < end; i++ {
			m.secret[i] = true
		}
	}
	for start := from; start < len(m.text); start++ {
		skipped := strings.Index(m.text[start:], spelling)
		if skipped < 0 {
			break
		}
		start += skipped
		if end := start + len(spelling); len(spelling) >= distinct || m.isWord(start, end) {
			set(start, end)
		}
	}
	for i, g := range m.gaps {
		for size := shortest; size < len(spelling); size++ {
			if strings.HasSuffix(m.text[:g[0]], spelling[:size]) {
				set(g[0]-size, g[0])
			}
			if strings.HasPrefix(m.text[g[1]:], spelling[len(spelling)-size:]) {
				set(g[1], g[1]+size)
			}
		}
		if i > 0 {
			start, end := m.gaps[i-1][1], g[0]
			if end-start >= shortest && strings.Contains(spelling, m.text[start:end]) {
				set(start, end)
			}
		}
	}
}

var (
	// wordGoesOn and wordBegan match the text after and before a part of a word. An escape such as \n or an
	// option such as -p begins no word.
	wordGoesOn = regexp.MustCompile(`^\w`)
	wordBegan  = regexp.MustCompile(`(^|[^\\-])\w$`)
)

func (m marked) isWord(start, end int) bool {
	return !wordBegan.MatchString(m.text[max(0, start-2):start]) && !wordGoesOn.MatchString(m.text[end:])
}

// String returns the text with the word REMOVED in the place of each run of marked characters.
func (m marked) String() string {
	var out strings.Builder
	wasSecret := false
	for i := 0; i < len(m.text); {
		_, size := utf8.DecodeRuneInString(m.text[i:])
		isSecret := slices.Contains(m.secret[i:i+size], true)
		if !isSecret {
			out.WriteString(m.text[i : i+size])
		} else if !wasSecret {
			out.WriteString(Removed)
		}
		i, wasSecret = i+size, isSecret
	}
	return out.String()
}
