package fakestalwart

import (
	"crypto/sha1"
	"crypto/sha512"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A lease of a node id is renewed after renewEvery, and may be taken after twice that time.
const renewEvery = 30 * time.Minute

type lease struct {
	Host    string
	Renewed time.Time
}

// takeLease takes the first node id whose lease has this process's name or is stale. As in
// Stalwart, the old name stays in the lease until the first renewal.
func (p *Process) takeLease() error {
	return edit(p.Store, "leases", func(all *[]lease) {
		p.id = slices.IndexFunc(*all, func(l lease) bool { return l.Host == p.node || time.Since(l.Renewed) > 2*renewEvery })
		if p.id < 0 {
			p.id, *all = len(*all), append(*all, lease{Host: p.node})
		}
		(*all)[p.id].Renewed = time.Now()
	})
}

func (p *Process) renewLease() {
	for {
		select {
		case <-time.After(renewEvery):
			_ = edit(p.Store, "leases", func(all *[]lease) { (*all)[p.id] = lease{p.node, time.Now()} }) // the next renewal tries again
		case <-p.alive.Done():
			return
		}
	}
}

// AgeLeases makes all leases of node ids older.
func (s *Store) AgeLeases(by time.Duration) error {
	return edit(s, "leases", func(all *[]lease) {
		for i := range *all {
			(*all)[i].Renewed = (*all)[i].Renewed.Add(-by)
		}
	})
}

func (s *Store) leases() (list []object, err error) {
	all, err := load[[]lease](s, "leases")
	for id, l := range all {
		status := "active"
		if time.Since(l.Renewed) > 2*renewEvery {
			status = "stale"
		}
		list = append(list, object{"id": fmt.Sprint(id), "nodeId": id, "hostname": l.Host, "status": status, "lastRenewal": l.Renewed.UTC().Format(time.RFC3339)})
	}
	return list, err
}

// addRoles writes the default roles in Stalwart's steps: count, write the roles, then name them
// as the defaults. Processes that start together write them twice, or miss the defaults.
// FAKE_ROLES_PAUSE is a duration between the steps.
func (p *Process) addRoles() error {
	pause, _ := time.ParseDuration(p.Env("FAKE_ROLES_PAUSE"))
	if o, err := load[objects](p.Store, "objects"); err != nil || len(o["x:Role"]) > 0 {
		return err
	}
	var ids []string
	time.Sleep(pause)
	err := edit(p.Store, "objects", func(o *objects) {
		for _, name := range []string{"User", "Group", "Tenant Administrator", "System Administrator"} {
			ids = append(ids, o.create("x:Role", object{"description": name}))
		}
	})
	if err != nil {
		return err
	}
	time.Sleep(pause)
	return edit(p.Store, "objects", func(o *objects) {
		if len((*o)["x:Authentication"]) == 0 {
			o.update("x:Authentication", "singleton", object{"defaultUserRoleIds": map[string]any{ids[0]: true}})
		}
	})
}

// matches reports whether a password fits a stored secret. One that begins with $, _ or { is
// read as a hash.
func matches(stored, password string) bool {
	if stored == "" || !strings.Contains("$_{", stored[:1]) {
		return stored == password
	}
	scheme, text, _ := strings.Cut(stored, "}")
	raw, _ := base64.StdEncoding.DecodeString(text)
	switch {
	case scheme == "{PLAIN":
		return text == password
	case scheme == "{SHA" && len(raw) == sha1.Size:
		return sha1.Sum([]byte(password)) == [sha1.Size]byte(raw)
	case scheme == "{SSHA512" && len(raw) >= sha512.Size:
		return sha512.Sum512(append([]byte(password), raw[sha512.Size:]...)) == [sha512.Size]byte(raw)
	}
	return false
}
