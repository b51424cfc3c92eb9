package mailclient

import (
	"math/rand/v2"
	"strings"
	"unicode"
)

// InRandomCase returns one spelling of a part of an address. Each smtpd process of Postfix remembers the
// lookup of an address by its spelling, also a failed one. Its tables ignore the case.
func InRandomCase(name string) string {
	first := true
	return strings.Map(func(r rune) rune {
		switch {
		case r > unicode.MaxASCII || !unicode.IsLetter(r): // servers may fold only ASCII
			return r
		case first || rand.N(2) == 0: // so it is never the usual spelling of real clients
			first = false
			return unicode.ToUpper(r)
		}
		return unicode.ToLower(r)
	}, name)
}
