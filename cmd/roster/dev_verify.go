package main

import (
	"roster/cmd/internal/dev"
	"roster/cmd/internal/mailbox"
	"roster/internal/verify"
)

// useDevAccount lets `roster verify` test a running `roster dev` without flags. Its servers have no TLS.
// So this does nothing if the user names an account: only the public password may go unverified.
func (v *verifier) useDevAccount(usesDev func() bool) {
	namesAccount := len(v.users)+len(v.logins)+len(v.passwordFiles) > 0
	namesOtherServer := len(v.config.Plan.Via) > 0
	if namesAccount || namesOtherServer || !usesDev() {
		return
	}
	password := func() (string, error) { return mailbox.Password, nil }
	v.config.Accounts = []verify.Account{{Address: mailbox.User, Password: password}}
	v.config.Trust.Unverified = true
}

// usesDev reports whether commands go to a `roster dev` with a mailbox.
func (sh *shell) usesDev() bool {
	link, err := sh.connect.Open() // this finds the members in the environment or the context
	if err != nil {
		return false
	}
	link.Close()
	return dev.HasMailbox(sh.connect.Members, sh.connect.ClusterID)
}
