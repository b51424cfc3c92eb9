package dovecot

import (
	"slices"
	"sync"

	"roster/internal/slice"
)

// A password database that has lost its users refuses each login like a wrong password, and logs no error. A lookup
// of users who have logged in earlier tells the two apart. No stranger can change its result.

const (
	// sampleSize is the number of known users. The database has lost its users if it lacks lostFrom of them.
	// Fewer may have been deleted.
	sampleSize = 4
	lostFrom   = 3
)

// knownUsers has some users who have logged in, and whom the password database has then found. It is safe for
// concurrent use, but has only one caller of ask.
type knownUsers struct {
	mu sync.Mutex
	// newcomers have logged in, and were not looked up yet. The log may have another name than the database.
	newcomers []string
	// sample has the user first whose lookup is the oldest.
	sample []knownUser
	// asksNewcomer alternates.
	asksNewcomer bool
}

type knownUser struct {
	name      string
	isMissing bool
}

// add takes a user who has logged in.
func (k *knownUsers) add(user string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.newcomers) < sampleSize && !slices.Contains(k.newcomers, user) {
		k.newcomers = append(k.newcomers, user)
	}
}

// areLost reports whether the database has lost its users.
func (k *knownUsers) areLost() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return len(slice.Filter(k.sample, func(u knownUser) bool { return u.isMissing })) >= lostFrom
}

// ask fills the sample, or else looks up only one user. Dovecot looks at its passwd-file once a second, and answers
// further lookups in that second from memory.
func (k *knownUsers) ask(lookUp func(user string) (found bool, err error)) {
	for more := true; more; {
		var user string
		if user, more = k.next(); user == "" {
			return
		}
		found, err := lookUp(user)
		if err != nil {
			return
		}
		k.note(user, found)
	}
}

// next returns the user to look up, or "". fills is true for one who would enlarge the sample.
func (k *knownUsers) next() (user string, fills bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.asksNewcomer = !k.asksNewcomer
	for len(k.newcomers) > 0 && (k.asksNewcomer || len(k.sample) < sampleSize) {
		if user, k.newcomers = k.newcomers[0], k.newcomers[1:]; k.indexOf(user) < 0 {
			return user, len(k.sample) < sampleSize && len(k.newcomers) > 0
		}
	}
	if len(k.sample) == 0 {
		return "", false
	}
	return k.sample[0].name, false
}

func (k *knownUsers) indexOf(user string) int {
	return slices.IndexFunc(k.sample, func(u knownUser) bool { return u.name == user })
}

// note takes the result of a lookup. A newcomer who was found replaces a missing user, or else the first one.
func (k *knownUsers) note(user string, found bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	replaced := k.indexOf(user)
	if replaced < 0 && !found {
		return
	}
	if replaced < 0 && len(k.sample) == sampleSize {
		replaced = max(0, slices.IndexFunc(k.sample, func(u knownUser) bool { return u.isMissing }))
	}
	if replaced >= 0 {
		k.sample = slices.Delete(k.sample, replaced, replaced+1)
	}
	k.sample = append(k.sample, knownUser{user, !found})
}
