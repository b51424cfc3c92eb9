package v016

import (
	"context"
	"crypto/rand"
	"crypto/sha512"
	"encoding/base64"
	"errors"
	"slices"
	"strings"

	"roster/agent/internal/mailserver/stalwart/admin"
	"roster/agent/internal/mailserver/stalwart/local"
)

const (
	recoveryVariable = "STALWART_RECOVERY_ADMIN"
	// ownAccount is the description of the accounts that the driver creates.
	ownAccount = "Roster's login, from loopback only"
)

// hashed returns a salted hash that Stalwart understands. Stalwart would take a plain password
// that begins with $, _ or { for a hash.
func hashed(password string) string {
	salt := rand.Text()
	sum := sha512.Sum512([]byte(password + salt))
	return "{SSHA512}" + base64.StdEncoding.EncodeToString(append(sum[:], salt...))
}

func recoveryAdmin(user, password string) string {
	return recoveryVariable + "=" + strings.ToLower(user) + ":" + hashed(password)
}

// ensureLogin gives Roster a login, and returns the variables that a new process needs for it.
//
// The login is an account that the operator made, or one that works from loopback only. That
// one is named `stalwart.admin`, or after the node if the name has another password. The
// recovery administrator, which works from anywhere, remains in two cases: the operator may
// depend on it because the cluster is not new and has no administrator, or Stalwart creates
// no account.
func (v *Series) ensureLogin(ctx context.Context, a api, isNew bool) (env []string, err error) {
	login := strings.ToLower(v.Config.GetAdmin())
	password, err := admin.ReadPassword(v.Config.GetPasswordFile())
	works := func(user string) bool { return v.Check(ctx, admin.WithSecret(a.Base(), user, password)) == nil }
	if err != nil || works(login) {
		return nil, err
	}
	recovery := []string{recoveryAdmin(login, password)}
	name, domainName, _ := strings.Cut(login, "@")
	domain, resolves, err := a.domainOf(ctx, domainName)
	if err != nil || domain == nil {
		return recovery, err
	}
	perNode := "roster-" + strings.ToLower(v.NodeName())
	env = []string{local.LoginVariable + "=" + perNode + "@" + domain.text("name")}
	if works(perNode + "@" + domain.text("name")) {
		return env, nil
	}
	accounts, err := a.all(ctx, "x:Account", "name", "domainId", "description", "roles", "credentials", "memberTenantId")
	if err != nil || !isNew && !slices.ContainsFunc(accounts, object.administers) {
		return recovery, err
	}
	credentials := object{"0": object{"@type": "Password", "secret": hashed(password), "allowedIps": object{"127.0.0.1": true, "::1": true}}}
	create := func(name string) error {
		_, err := a.create(ctx, "x:Account", object{"@type": "User", "name": name, "domainId": domain.text("id"),
			"description": ownAccount, "roles": object{"@type": "Admin"}, "credentials": credentials})
		return err
	}
	// If another node has just created the account, this node gets its own.
	if resolves && create(name) == nil {
		return nil, nil
	}
	at := slices.IndexFunc(accounts, func(o object) bool {
		return o.text("name") == perNode && o.text("domainId") == domain.text("id") && o.text("description") == ownAccount
	})
	if at >= 0 { // the password file has changed
		err = a.change(ctx, "x:Account", accounts[at].text("id"), object{"credentials/0/secret": hashed(password)})
	} else {
		err = create(perNode)
	}
	if errors.Is(err, errDeclined) { // for example, because the accounts come from LDAP
		return recovery, nil
	}
	return env, err
}

// administers reports whether an account can log in as an administrator of the whole cluster.
func (o object) administers() bool {
	return o.inner("roles").text("@type") == "Admin" && len(o.inner("credentials")) > 0 && o.text("memberTenantId") == ""
}

// domainOf returns the domain with a name, or the default domain if name is empty. If there is
// none, it returns any domain or nil, and exact is false.
func (a api) domainOf(ctx context.Context, name string) (domain object, exact bool, err error) {
	system, err := a.singleton(ctx, "x:SystemSettings")
	if err != nil {
		return nil, false, err
	}
	domains, err := a.all(ctx, "x:Domain", "name")
	if err != nil || len(domains) == 0 {
		return nil, false, err
	}
	at := slices.IndexFunc(domains, func(o object) bool {
		return o.text("name") == name || name == "" && o.text("id") == system.text("defaultDomainId")
	})
	return domains[max(at, 0)], at >= 0, nil
}
