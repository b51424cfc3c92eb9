// Package naming has the rules for the names of clusters, nodes, pools,
// services and labels, and for the values of a node. Members, agents and files all use them. Its functions
// have no side effects.
//
// Each rule returns what is wrong with a name and what to write instead. Both
// are empty if the name is valid. Err turns the two into an error.
package naming

import (
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"roster/proto/english"
	"roster/proto/readable"
)

const (
	// MaxName is the maximum length of all names except node ids.
	MaxName = 63
	// MaxNodeID is the maximum length of a node id.
	MaxNodeID = 253

	maxLabelKey   = 63
	maxLabelValue = 128
)

// Err returns the result of a rule as an error, or nil: Err(NodeID(id)).
func Err(message, fix string) error {
	if message == "" {
		return nil
	}
	return errors.New(message + ": " + fix)
}

// Plain is the rule for pools and services. A name has at most 63 lower-case
// letters, digits and `-`, and begins with a letter.
func Plain(name string) (message, fix string) {
	const rule = "a name has lower-case letters, digits and `-`, begins with a letter and ends with a letter or digit"
	if message, fix := nameFault(name, "name", "a name, as mailbox-1", MaxName, ""); message != "" {
		return message, fix
	}
	if name[0] < 'a' || name[0] > 'z' || strings.HasSuffix(name, "-") {
		return fmt.Sprintf("%s is not a valid name: %s", english.Quote(name), rule), "begin with a letter, and end without `-`"
	}
	return "", ""
}

// Cluster is the rule for clusters. Certificates use the name as a host, so it
// has at most 63 lower-case letters, digits, `-` and `.`. Each part between
// dots begins and ends with a letter or digit. The name must not look like an
// IP address.
func Cluster(name string) (message, fix string) {
	if message, fix := nameFault(name, "cluster's name", "a name, as example-mail", MaxName, "."); message != "" {
		return message, fix
	}
	const edges = "-."
	if strings.Trim(name, edges) != name || strings.Contains(name, "..") || strings.Contains(name, ".-") || strings.Contains(name, "-.") {
		return fmt.Sprintf("%s is not a valid cluster name", english.Quote(name)), "begin and end each part with a letter or digit, as example-mail or mail.example.org"
	}
	if _, err := netip.ParseAddr(name); err == nil {
		return fmt.Sprintf("the cluster's name %s reads as an IP address", english.Quote(name)), "give it a name, as example-mail"
	}
	return "", ""
}

// NodeID is the rule for nodes. An id has at most 253 lower-case letters,
// digits, `-`, `_` and `.`, and begins with a letter or digit. So every host
// name in lower case is a valid id.
func NodeID(id string) (message, fix string) {
	if message, fix := nameFault(id, "node id", "an id, as node-1", MaxNodeID, "._"); message != "" {
		return message, fix
	}
	if strings.ContainsRune("-._", rune(id[0])) {
		return fmt.Sprintf("the node id %s does not begin with a letter or digit", english.Quote(id)), "begin with a letter or digit"
	}
	return "", ""
}

// nameFault checks the length and the characters of a name. noun and example are for the
// messages. also has the allowed characters besides lower-case letters, digits and `-`.
func nameFault(name, noun, example string, longest int, also string) (message, fix string) {
	switch {
	case name == "":
		return "the " + noun + " is empty", "write " + example
	case len(name) > longest:
		return fmt.Sprintf("the %s has %d characters; %d are allowed", noun, utf8.RuneCountInString(name), longest), "shorten it"
	}
	return invalidCharacter(name, also)
}

// invalidCharacter reports characters that a name must not have. The message names
// capital letters and letters of other scripts explicitly, because they can
// look like allowed ones.
func invalidCharacter(name, also string) (message, fix string) {
	for _, r := range name {
		switch {
		case r >= 'a' && r <= 'z', r >= '0' && r <= '9', r == '-', strings.ContainsRune(also, r):
		case r >= 'A' && r <= 'Z':
			fix = "use lower-case letters, digits and `-`"
			if other, _ := invalidCharacter(strings.ToLower(name), also); other == "" {
				fix = "write " + strings.ToLower(name)
			}
			return fmt.Sprintf("%s has the capital %c; names that differ in case alone look alike", english.Quote(name), r), fix
		case unicode.IsLetter(r):
			message = fmt.Sprintf("%s has the letter %c (U+%04X), which is not one of a to z", english.Quote(name), r, r)
			if twin, ok := homoglyphs[r]; ok {
				return message + fmt.Sprintf(" though it looks like %c", twin), fmt.Sprintf("write %s", Latin(name))
			}
			return message, "use the letters a to z"
		default:
			return fmt.Sprintf("%s has the character %q", english.Quote(name), r), "use lower-case letters, digits and `-`"
		}
	}
	return "", ""
}

// homoglyphs maps letters of other scripts to the Latin letters that look the same.
var homoglyphs = map[rune]rune{
	'а': 'a', 'в': 'b', 'с': 'c', 'ԁ': 'd', 'е': 'e', 'һ': 'h', 'і': 'i', 'ј': 'j', 'ӏ': 'l', 'м': 'm', 'н': 'h',
	'о': 'o', 'р': 'p', 'ԛ': 'q', 'ѕ': 's', 'т': 't', 'у': 'y', 'х': 'x', 'ѵ': 'v', 'ԝ': 'w', 'к': 'k',
	'α': 'a', 'ι': 'i', 'κ': 'k', 'ν': 'v', 'ο': 'o', 'ρ': 'p', 'τ': 't', 'υ': 'u', 'χ': 'x', 'γ': 'y',
	'օ': 'o', 'ѡ': 'w', 'ո': 'n', 'ս': 'u', 'ց': 'g',
}

// Latin replaces letters of other scripts with the Latin letters that look the
// same.
func Latin(name string) string {
	return strings.Map(func(r rune) rune {
		if twin, ok := homoglyphs[r]; ok {
			return twin
		}
		return r
	}, name)
}

// Skeleton returns a simplified name. Names that look alike have the same
// skeleton.
func Skeleton(name string) string {
	return strings.NewReplacer("0", "o", "1", "l").Replace(strings.ToLower(Latin(name)))
}

// Title is the rule for the name of a topology. It may be any text without
// invisible or misleading characters.
func Title(name string) (message, fix string) {
	if utf8.RuneCountInString(name) > MaxName {
		return fmt.Sprintf("the name has %d characters; %d are allowed", utf8.RuneCountInString(name), MaxName), "shorten it"
	}
	return textFault(name)
}

var labelKey = regexp.MustCompile(`^[a-zA-Z][a-zA-Z0-9_./-]*$`)

// LabelKey is the rule for the key of a label.
func LabelKey(key string) (message, fix string) {
	const rule = "a label has letters, digits, `-`, `_`, `.` and `/`, begins with a letter, and has at most 63 characters"
	if len(key) > maxLabelKey || !labelKey.MatchString(key) {
		return fmt.Sprintf("%s is not a valid label", english.Quote(key)), rule
	}
	switch lower := strings.ToLower(key); lower {
	case "region", "zone", "id":
		if key != lower {
			return fmt.Sprintf("%s looks like %s, which every node has", english.Quote(key), lower), fmt.Sprintf("write %s", lower)
		}
	}
	return "", ""
}

// LabelValue is the rule for the value of a label in a `where`. A node's own values have the
// rules NodeLabelValue, Region and Zone.
func LabelValue(value string) (message, fix string) {
	switch {
	case value == "":
		return "the value of a label is empty", "write the value that the node must have"
	case utf8.RuneCountInString(value) > maxLabelValue:
		return fmt.Sprintf("the value of a label has more than %d characters", maxLabelValue), "shorten it"
	}
	return textFault(value)
}

// invisibleFault reports characters that a reader cannot see.
func invisibleFault(text string) (message, fix string) {
	switch {
	case !utf8.ValidString(text):
		return fmt.Sprintf("%s is not UTF-8", english.Quote(text)), "write it in UTF-8"
	case text != strings.TrimSpace(text):
		return fmt.Sprintf("%s begins or ends with a space", english.Quote(text)), fmt.Sprintf("write %q", strings.TrimSpace(text))
	}
	for _, r := range text {
		if !readable.Printable(r) {
			return fmt.Sprintf("%s has a character that cannot be seen (U+%04X)", english.Quote(text), r), "remove it"
		}
	}
	return "", ""
}

// textFault reports invisible or misleading characters.
func textFault(text string) (message, fix string) {
	if message, fix := invisibleFault(text); message != "" {
		return message, fix
	}
	latin, other := false, false
	for _, r := range text {
		if unicode.IsLetter(r) {
			isLatin := unicode.Is(unicode.Latin, r)
			latin, other = latin || isLatin, other || !isLatin
		}
	}
	if latin && other {
		return fmt.Sprintf("%s mixes Latin letters with those of another script, which look alike", english.Quote(text)), "write it in one script"
	}
	return "", ""
}
