// Package redact removes private parts from the texts of other programs and of people:
//
//   - [Values] removes secrets that the caller knows, and [Addresses] removes mail addresses.
//   - [ForOthers] removes the output of commands, which may contain secrets that Roster has not read.
//   - [Secrets] removes some usual forms of passwords. No list of forms is complete, so do not add any.
//
// The package is pure. It must not know where a secret comes from.
package redact

import "regexp"

// Removed takes the place of a secret or an address.
const Removed = "REMOVED"

const (
	// word ends where a string of JSON could end.
	word = `[^\s"\\]+`
	// quote is a quotation mark, also in a text that was quoted several times.
	quote = `\\*"`
	named = `(?:pass|password|passwd|secret|token|key)`
)

// forms match a secret. The first and the second group stay.
var forms = []*regexp.Regexp{
	regexp.MustCompile(`(://[^\s/:@"\\]*:)[^\s/"\\]+(@)`),
	regexp.MustCompile(`(?i)(` + named + ` ?= ?` + quote + `)[^,}\]\s"\\][^"\\]*(` + quote + `)`),
	regexp.MustCompile(`(?i)(` + named + ` ?= ?)(?:'[^'"\\]*'|` + word + `)()`),
	regexp.MustCompile(`(?i)((?:password|secret|token)` + quote + `: ?` + quote + `)[^"\\]+()`),
	regexp.MustCompile(`(?i)(--password |password: |Authorization: \w+ )` + word + `()`),
	regexp.MustCompile(`((?: -u| --user) ?[^\s:"\\]+:)` + word + `()`),
	regexp.MustCompile(`((?:mysql|mariadb)[^"\n]*? -p|ldap\w+[^"\n]*? -w ?|redis-cli[^"\n]*? -a |ipmitool[^"\n]*? -P ?)` + word + `()`),
	regexp.MustCompile(`([A-Za-z]\d+ LOGIN ` + word + ` )` + word + `()`),
	regexp.MustCompile(`(AUTH(?:ENTICATE)? PLAIN )[\w+/]{8,}=*()`),
	regexp.MustCompile(`(-----BEGIN [A-Z ]*PRIVATE KEY-----)(?:[\w+/= \n]|\\+n)*()`),
}

// Secrets returns a text with the word REMOVED in the place of each secret in a usual form. JSON stays valid.
func Secrets(text []byte) []byte {
	for _, form := range forms {
		text = form.ReplaceAll(text, []byte("${1}"+Removed+"${2}"))
	}
	return text
}

// Found returns the secrets that Secrets would remove from a text.
func Found(text string) (all []string) {
	for _, form := range forms {
		for _, match := range form.FindAllStringSubmatch(text, -1) {
			all = append(all, match[0][len(match[1]):len(match[0])-len(match[2])])
		}
	}
	return all
}
