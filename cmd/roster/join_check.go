package main

import (
	"context"
	"fmt"

	"roster/client/identity"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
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

// replacedMemberID returns the id of the member that the new one replaces, or "" if
// there is none.
func replacedMemberID(ctx context.Context, sh *shell, place memberFlags, named string) (string, error) {
	if named == "" {
		return "", nil
	}
	link, err := sh.connect.Open()
	if err != nil {
		return "", err
	}
	defer link.Close()
	old, err := sh.member(ctx, link, named)
	if err != nil {
		return "", err
	}
	if same := sharedWith(place, old); same != "" {
		return "", fmt.Errorf("member %s has that %s, and both are members for a while\n  fix: give the new one another. If the old one is down, you can also run `roster member remove %s`, and then join without --replace",
			memberLabel(old), same, old.GetId())
	}
	return old.GetId(), nil
}

// sharedWith returns which value a new member wrongly shares with the member
// that it replaces, or "".
func sharedWith(place memberFlags, old *v1.Member) string {
	switch {
	case place.name == old.GetName():
		return "name"
	case place.address == old.GetAddress():
		return "address"
	case place.raftAddress == old.GetRaftAddress():
		return "raft address"
	}
	return ""
}

// checkReplaceFlag returns an error if a complete folder was made without
// --replace, and now a replacement is asked for. It cannot compare names,
// because the folder has only the id of the old member.
func checkReplaceFlag(identity raftnode.Identity, named string) error {
	if named != "" && identity.Replaces == "" {
		return fmt.Errorf("member %s was made without --replace\n  fix: start it, and once it has a vote: `roster member remove %s`", identity.Name, named)
	}
	return nil
}
