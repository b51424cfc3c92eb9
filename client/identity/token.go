package identity

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	v1 "roster/proto/roster/v1"
)

// ErrToken means that a text is not a join token.
var ErrToken = errors.New("not a join token")

// secretSize is the size of a token's secret, in bytes.
const secretSize = 32

// Only tokens have these roles. Their hosts get the certificate of a viewer, and the members record the rest.
const (
	// Balancer is a host from which the nodes take the PROXY header.
	Balancer Role = "balancer"
	// Verifier is a host that the nodes exempt from bans.
	Verifier Role = "verifier"
)

var tokenKinds = map[Role]v1.TokenKind{
	Agent:    v1.TokenKind_TOKEN_KIND_AGENT,
	Member:   v1.TokenKind_TOKEN_KIND_MEMBER,
	Viewer:   v1.TokenKind_TOKEN_KIND_VIEWER,
	Balancer: v1.TokenKind_TOKEN_KIND_BALANCER,
	Verifier: v1.TokenKind_TOKEN_KIND_VERIFIER,
	Backup:   v1.TokenKind_TOKEN_KIND_BACKUP,
}

// TokenKind returns the kind of the tokens for a role. It is unspecified if there are none.
func (r Role) TokenKind() v1.TokenKind { return tokenKinds[r] }

// Token is what a member or an agent needs to join a cluster. Anyone who knows its text can
// join, until the token is used up or expires.
type Token struct {
	// Role has a TokenKind.
	Role    Role     `json:"-"`
	Cluster string   `json:"cluster"`
	Members []string `json:"members"`
	// Fingerprints are the SHA-256 sums of the certificates of the cluster's
	// authorities.
	Fingerprints [][]byte `json:"authorities"`
	Secret       []byte   `json:"secret"`
}

// NewSecret returns the random part of a token, and the hash that the cluster stores.
func NewSecret() (secret, hash []byte) {
	secret = make([]byte, secretSize)
	_, _ = rand.Read(secret) // it never returns an error
	return secret, HashSecret(secret)
}

// HashSecret returns the hash that the cluster stores. The secret is random, so a
// simple hash is enough.
func HashSecret(secret []byte) []byte {
	sum := sha256.Sum256(secret)
	return sum[:]
}

// String returns the token as one word.
func (t Token) String() string {
	content, err := json.Marshal(t)
	if err != nil {
		panic(fmt.Sprintf("a token has only texts and bytes: %v", err))
	}
	return "roster-" + string(t.Role) + "-" + base64.RawURLEncoding.EncodeToString(content)
}

// ParseToken reads a token. Its role must be the given one, but a balancer or a verifier may have
// a viewer's token.
func ParseToken(text string, role Role) (Token, error) {
	found, encoded, ok := strings.Cut(strings.TrimPrefix(strings.TrimSpace(text), "roster-"), "-")
	if !ok || !strings.HasPrefix(strings.TrimSpace(text), "roster-") {
		return Token{}, fmt.Errorf("%w: a token begins with `roster-%s-`: create one with `roster token create %s`", ErrToken, role, role)
	}
	standsIn := Role(found) == Viewer && (role == Balancer || role == Verifier)
	if Role(found) != role && !standsIn {
		return Token{}, fmt.Errorf("%w for a %s, but for a %.20s: create one with `roster token create %s`", ErrToken, role, found, role)
	}
	content, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil {
		return Token{}, fmt.Errorf("%w: it is incomplete or damaged: copy the whole word", ErrToken)
	}
	t := Token{Role: Role(found)}
	decoder := json.NewDecoder(bytes.NewReader(content))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&t); err != nil || len(t.Secret) != secretSize || len(t.Fingerprints) == 0 || len(t.Members) == 0 {
		return Token{}, fmt.Errorf("%w: it is incomplete or damaged: copy the whole word", ErrToken)
	}
	return t, ValidateCluster(t.Cluster)
}
