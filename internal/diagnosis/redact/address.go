package redact

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
)

// address matches a mail address, also in a URL. Its first group is the local part.
var address = regexp.MustCompile(`(\\*"[^"@]+"|[\pL\pN][\pL\pN.!#$%&'*+=?^_~-]*)(?:@|%40)(?:[\pL\pN][\pL\pN-]*(?:\.[\pL\pN][\pL\pN-]*)*|\[[\w:.]+\])`)

// unitKinds end the names of systemd's units, such as dovecot@a.service.
var unitKinds = []string{".service", ".socket", ".target", ".timer"}

// Addresses returns a text with the word REMOVED in the place of each mail address. It keeps those of
// Roster's own checks, and those that are part of some names.
func Addresses(text string, names ...string) string {
	if !strings.Contains(text, "@") && !strings.Contains(text, "%40") {
		return text
	}
	return address.ReplaceAllStringFunc(text, func(found string) string {
		local := address.FindStringSubmatch(found)[1]
		isOwn := strings.EqualFold(local, "postmaster") || strings.HasPrefix(local, "roster-")
		isName := slices.ContainsFunc(names, func(name string) bool { return slices.Contains(address.FindAllString(name, -1), found) })
		isHost := local == Removed // of a URL that had a password
		if isOwn || isName || isHost || slices.Contains(unitKinds, path.Ext(found)) {
			return found
		}
		return Removed
	})
}

// NamesWithAddresses returns the strings of a message that have an @ and are no sentences, such as an
// operator's name or the user of a check.
func NamesWithAddresses(m proto.Message) (names []string) {
	Each(m, func(field, text string) {
		if strings.Contains(text, "@") && !IsSentence(field, text) && !slices.Contains(names, text) {
			names = append(names, text)
		}
	})
	return names
}
