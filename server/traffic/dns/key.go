package dns

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"hash"
	"regexp"
	"strings"
	"time"

	"roster/proto/textfile"

	miekg "github.com/miekg/dns"
)

const (
	// fudge is by how many seconds the clocks of both sides may differ.
	fudge = 300
	// shortestSecret is in bytes.
	shortestSecret = 16
)

// key is a TSIG key (RFC 8945). A nil key accepts no signature.
type key struct {
	name, algorithm string
	secret          []byte
}

var algorithms = map[string]func() hash.Hash{miekg.HmacSHA256: sha256.New, miekg.HmacSHA384: sha512.New384, miekg.HmacSHA512: sha512.New}

var (
	comment = regexp.MustCompile(`(?m)^\s*(#|//).*$`)
	// keyForms are the statement of BIND, and the argument of `dig -y`.
	keyForms = []*regexp.Regexp{
		regexp.MustCompile(`^key\s+"?(?P<name>[\w.-]+)"?\s*\{\s*algorithm\s+"?(?P<algorithm>[\w.-]+)"?\s*;\s*secret\s+"(?P<secret>[^"]*)"\s*;\s*\}\s*;$`),
		regexp.MustCompile(`^(?P<algorithm>[\w.-]+):(?P<name>[\w.-]+):(?P<secret>\S*)$`),
	}
)

// parseKey reads a key file. Its errors quote nothing from the file, which is secret.
func parseKey(file []byte) (*key, error) {
	decoded, err := textfile.Decode(file)
	if err != nil {
		return nil, err
	}
	text := strings.TrimSpace(comment.ReplaceAllString(string(decoded), ""))
	for _, form := range keyForms {
		found := form.FindStringSubmatch(text)
		if found == nil {
			continue
		}
		part := func(name string) string { return found[form.SubexpIndex(name)] }
		secret, err := base64.StdEncoding.DecodeString(part("secret"))
		k := &key{name: miekg.CanonicalName(part("name")), algorithm: miekg.CanonicalName(part("algorithm")), secret: secret}
		_, isName := miekg.IsDomainName(k.name)
		switch {
		case !isName:
			return nil, errors.New("the name of the key is not a domain name")
		case algorithms[k.algorithm] == nil:
			return nil, errors.New("the algorithm is not hmac-sha256, hmac-sha384 or hmac-sha512")
		case err != nil || len(secret) < shortestSecret:
			return nil, errors.New("the secret is not base64 of at least 16 bytes")
		}
		return k, nil
	}
	return nil, errors.New("the file has neither one `key` statement nor ALGORITHM:NAME:SECRET")
}

// Generate implements miekg.TsigProvider.
func (k *key) Generate(message []byte, t *miekg.TSIG) ([]byte, error) {
	if k == nil || miekg.CanonicalName(t.Hdr.Name) != k.name || miekg.CanonicalName(t.Algorithm) != k.algorithm {
		return nil, miekg.ErrSecret
	}
	mac := hmac.New(algorithms[k.algorithm], k.secret)
	mac.Write(message)
	return mac.Sum(nil), nil
}

// Verify implements miekg.TsigProvider.
func (k *key) Verify(message []byte, t *miekg.TSIG) error {
	want, err := k.Generate(message, t)
	if err != nil {
		return err
	}
	if have, err := hex.DecodeString(t.MAC); err != nil || !hmac.Equal(want, have) {
		return miekg.ErrSig
	}
	return nil
}

// sign makes the library sign a message. It must come after all other records are added.
func (k *key) sign(m *miekg.Msg) { m.SetTsig(k.name, k.algorithm, fudge, time.Now().Unix()) }
