// Package redact removes passwords and keys from the texts of other programs and of people. It knows only
// their usual forms. It is pure, and keeps JSON valid.
package redact

import "regexp"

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

// Secrets returns a text with the word REMOVED in the place of each secret.
func Secrets(text []byte) []byte {
	for _, form := range forms {
		text = form.ReplaceAll(text, []byte("${1}REMOVED${2}"))
	}
	return text
}
