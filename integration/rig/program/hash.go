package program

import (
	"crypto/sha512"
	"encoding/base64"
)

// CheapHash returns a hash of a password, for the accounts of tests. Without optimisation, Stalwart's own hash
// takes a second for each login. On a busy machine, logins then time out, and their retries pile up.
func CheapHash(password string) string {
	sum := sha512.Sum512([]byte(password + "salt"))
	return "{SSHA512}" + base64.StdEncoding.EncodeToString(append(sum[:], "salt"...))
}
