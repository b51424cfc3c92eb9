package main

import (
	"fmt"

	"roster/client/identity"
)

// checkJoinCertificate returns an error unless the certificate belongs to this member
// or to an admin. It runs before the cluster adds the new member, which
// could not start with another member's certificate.
func checkJoinCertificate(files identity.Files, name string) error {
	if files.IsZero() {
		return nil
	}
	who, err := files.Identity()
	if err != nil {
		return err
	}
	if who.Role == identity.Admin || who.Role == identity.Member && who.Name == name {
		return nil
	}
	return fmt.Errorf("certificate %s is for %s, and cannot let member %s join\n  fix: issue one with `roster certs member %s`, or join with an admin's",
		files.Cert, who, name, name)
}

// serverFlags returns the certificate flags for starting a member. They are the
// given ones, unless the certificate is a user's: a member cannot start
// with that.
func serverFlags(files identity.Files, name string) string {
	if files.Cert == files.Key {
		return "" // there are none, or they are in the data folder
	}
	if who, err := files.Identity(); err == nil && who.Role.IsUser() {
		return fmt.Sprintf(" --ca %s --cert member-%s.pem --key member-%[2]s-key.pem", files.CA, name)
	}
	return fmt.Sprintf(" --ca %s --cert %s --key %s", files.CA, files.Cert, files.Key)
}
