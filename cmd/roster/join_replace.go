package main

import (
	"context"
	"fmt"

	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
)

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
