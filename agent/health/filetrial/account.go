package filetrial

import (
	"cmp"
	"os"
	"os/user"
	"strconv"
)

// Self returns the agent's own account.
func Self() Owner { return Owner{UID: os.Geteuid(), GID: os.Getegid()} }

// Account returns the owner for a user and a group. Each is a name or a number. A user with a name needs
// no group.
func Account(name, group string) (o Owner, err error) {
	if o.UID, err = strconv.Atoi(name); err != nil {
		found, err := user.Lookup(name)
		if err != nil {
			return o, err
		}
		return Account(found.Uid, cmp.Or(group, found.Gid))
	}
	o.GID, err = Group(group)
	return o, err
}

// Group returns the id of a group that has a name or a number.
func Group(name string) (int, error) {
	if id, err := strconv.Atoi(name); err == nil {
		return id, nil
	}
	found, err := user.LookupGroup(name)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(found.Gid)
}
