package control

import (
	"context"
	"crypto/rand"
	"crypto/sha512"
	"encoding/base64"
	"errors"
	"slices"
	"strings"

	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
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
// one is named `stalwart.admin`, or after the node if the name has another password. If
// Stalwart creates no account, only the recovery administrator is left; see recoveryLogin.
func (ctl *Control) ensureLogin(ctx context.Context, a api, isNew bool) (env []string, err error) {
	env, err = ctl.ensureAccount(ctx, a, isNew)
	switch {
	case errors.Is(err, ErrNoAccount):
		return ctl.recoveryLogin(err)
	case err == nil:
		ctl.EndInheritedRecovery()
	}
	return env, err
}

// ensureAccount is ensureLogin without the recovery administrator. It may return ErrNoAccount.
func (ctl *Control) ensureAccount(ctx context.Context, a api, isNew bool) (env []string, err error) {
	login := strings.ToLower(ctl.Config.GetAdmin())
	password, err := admin.ReadPassword(ctl.Config.GetPasswordFile())
	works := func(user string) bool {
		return registry.Client{Client: admin.WithSecret(a.Base(), user, password)}.ReadStore(ctx) == nil
	}
	if err != nil || works(login) {
		return nil, err
	}
	name, domainName, _ := strings.Cut(login, "@")
	domain, resolves, err := a.Domain(ctx, domainName)
	if err != nil {
		return nil, err
	}
	if domain == nil {
		return nil, errNoDomain
	}
	perNode := "roster-" + strings.ToLower(ctl.NodeName())
	env = []string{local.LoginVariable + "=" + perNode + "@" + domain.Text("name")}
	if works(perNode + "@" + domain.Text("name")) {
		return env, nil
	}
	accounts, err := a.All(ctx, registry.Account)
	if err != nil {
		return nil, err
	}
	// An operator without an account of their own may use the recovery administrator too.
	if ctl.Config.GetAllowRecoveryAdmin() && !isNew && !slices.ContainsFunc(accounts, administers) {
		return nil, ErrNoAccount
	}
	credentials := object{"0": object{"@type": "Password", "secret": hashed(password), "allowedIps": object{"127.0.0.1": true, "::1": true}}}
	create := func(name string) error {
		_, err := a.Create(ctx, registry.Account, object{"@type": "User", "name": name, "domainId": domain.Text("id"),
			"description": ownAccount, "roles": object{"@type": "Admin"}, "credentials": credentials})
		return err
	}
	// If another node has just created the account, this node gets its own.
	if resolves && create(name) == nil {
		return nil, nil
	}
	at := slices.IndexFunc(accounts, func(o object) bool {
		return o.Text("name") == perNode && o.Text("domainId") == domain.Text("id") && o.Text("description") == ownAccount
	})
	if at >= 0 { // the password file has changed
		err = a.Change(ctx, registry.Account, accounts[at].Text("id"), object{"credentials/0/secret": hashed(password)})
	} else {
		err = create(perNode)
	}
	return env, withoutAccount(err)
}

// administers reports whether an account can log in as an administrator of the whole cluster.
func administers(o object) bool {
	return o.Inner("roles").Text("@type") == "Admin" && len(o.Inner("credentials")) > 0 && o.Text("memberTenantId") == ""
}
