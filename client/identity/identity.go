package identity

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"

	"roster/proto/english"
	"roster/proto/naming"
)

// Scheme is the scheme of every identity's URI.
const Scheme = "roster"

// Role is the kind of party that an identity belongs to.
type Role string

// The roles that exist.
const (
	// Member is a control-plane server.
	Member Role = "member"
	// Agent is the agent of the node that has the same name.
	Agent Role = "agent"
	// Viewer is a user who may read. Prometheus needs no more.
	Viewer Role = "viewer"
	// Operator is a user who runs the cluster from day to day.
	Operator Role = "operator"
	// Admin is a user who may do everything that users can.
	Admin Role = "admin"
	// Backup is a user who may only save backups.
	Backup Role = "backup"
)

// ErrInvalid means that something is not an identity.
var ErrInvalid = errors.New("not a Roster identity")

// Identity names one party of one cluster.
type Identity struct {
	// Cluster is the cluster's name, as given to init.
	Cluster string
	Role    Role
	// Name is a member's name, a node's id, or a user's name.
	Name string
}

// Roles lists the roles, for messages and completion.
func Roles() []Role { return slices.Concat([]Role{Member, Agent}, UserRoles(), []Role{Backup}) }

// UserRoles lists the roles of people and scripts, except Backup. Each one may do what the
// one before it may, and more.
func UserRoles() []Role { return []Role{Viewer, Operator, Admin} }

// IsUser reports whether the role is for people and scripts.
func (r Role) IsUser() bool { return r == Backup || slices.Contains(UserRoles(), r) }

// ParseRole reads a role's word.
func ParseRole(word string) (Role, error) {
	if slices.Contains(Roles(), Role(word)) {
		return Role(word), nil
	}
	return "", fmt.Errorf("%w: role %q is none of %s", ErrInvalid, word, english.Or(Roles()))
}

// IsZero reports whether the identity is empty.
func (i Identity) IsZero() bool { return i == Identity{} }

// URI returns the identity as it is written in a certificate and in events.
func (i Identity) URI() string {
	return Scheme + "://" + i.Cluster + "/" + string(i.Role) + "/" + i.Name
}

// String returns the URI, or "nobody" if the identity is empty.
func (i Identity) String() string {
	if i.IsZero() {
		return "nobody"
	}
	return i.URI()
}

// Validate reports everything that is wrong with the identity.
func (i Identity) Validate() error {
	_, role := ParseRole(string(i.Role))
	name := ValidateName(i.Name)
	if name == nil && i.Role == Agent && strings.ToLower(i.Name) != i.Name {
		name = fmt.Errorf("%w: name %q: an agent has its node's id, which has no capitals", ErrInvalid, i.Name)
	}
	return errors.Join(ValidateCluster(i.Cluster), role, name)
}

// Parse reads an identity's URI. It accepts exactly what URI writes.
func Parse(uri string) (Identity, error) {
	rest, ok := strings.CutPrefix(uri, Scheme+"://")
	if !ok {
		return Identity{}, fmt.Errorf("%w: %q does not begin with %s://", ErrInvalid, uri, Scheme)
	}
	parts := strings.Split(rest, "/")
	if len(parts) != 3 {
		return Identity{}, fmt.Errorf("%w: %q is not %s://CLUSTER/ROLE/NAME", ErrInvalid, uri, Scheme)
	}
	id := Identity{Cluster: parts[0], Role: Role(parts[1]), Name: parts[2]}
	if err := id.Validate(); err != nil {
		return Identity{}, fmt.Errorf("identity %q: %w", uri, err)
	}
	return id, nil
}

// FromCertificate returns the identity in a certificate, which is its only URI SAN. It
// refuses a certificate with several URIs, since it would be unclear which one counts.
func FromCertificate(cert *x509.Certificate) (Identity, error) {
	if n := len(cert.URIs); n != 1 {
		return Identity{}, fmt.Errorf("%w: certificate %q has %d URI names, it needs exactly one, %s://CLUSTER/ROLE/NAME",
			ErrInvalid, cert.Subject.CommonName, n, Scheme)
	}
	// String also has the parts that url.Parse has separated, such as user, query and
	// fragment. Parse then refuses them.
	return Parse(cert.URIs[0].String())
}

// FromTLS returns the identity of the client on a server's connection. It accepts only
// certificates that crypto/tls has verified against the authority.
func FromTLS(state tls.ConnectionState) (Identity, error) {
	if len(state.PeerCertificates) == 0 {
		return Identity{}, ErrNoCertificate
	}
	if len(state.VerifiedChains) == 0 {
		return Identity{}, ErrUntrusted
	}
	return FromCertificate(state.PeerCertificates[0])
}

// ValidateCluster returns an error if a cluster must not have this name.
func ValidateCluster(name string) error {
	if message, fix := naming.Cluster(name); message != "" {
		return fmt.Errorf("%w: cluster name %s: %s", ErrInvalid, message, fix)
	}
	return nil
}

// ValidateName returns an error if a member, a node or a user must not have this name.
// A name has 1 to 253 ASCII letters, digits, `.`, `_`, `-` and `@`. It begins with a
// letter or digit. Other characters are not allowed, since two names could then look
// alike.
func ValidateName(name string) error {
	const rule = "use 1 to 253 letters, digits, '.', '_', '-' and '@', beginning with a letter or digit"
	if len(name) == 0 || len(name) > 253 {
		return fmt.Errorf("%w: name %q: %s", ErrInvalid, name, rule)
	}
	for i := range len(name) {
		c := name[i]
		alnum := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9'
		if !alnum && (i == 0 || !strings.ContainsRune("._-@", rune(c))) {
			return fmt.Errorf("%w: name %q: %s", ErrInvalid, name, rule)
		}
	}
	return nil
}
