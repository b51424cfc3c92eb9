package plan

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// ErrWhichStore means that no account is known to be on a store of the cluster. A guess would
// cause failed logins, or make a mailbox on the wrong store.
var ErrWhichStore = errors.New("the store of the account is not known")

// storeOf returns the name by which accounts refer to the store of a backend.
func storeOf(b *v1.Backend) string {
	if b.GetStore() == node.Local {
		return b.GetServers()[0].GetNode()
	}
	return b.GetStore()
}

// storesOf returns the known stores of some services, sorted.
func storesOf(targets []Target, has func(service string) bool) (stores []string) {
	for _, t := range targets {
		if t.store != "" && has(t.Service) {
			stores = append(stores, t.store)
		}
	}
	slices.Sort(stores)
	return slices.Compact(stores)
}

// accountOn returns the account on one of the stores, or the zero value.
func accountOn(store string, stores []string, accounts []Account) Account {
	if len(stores) == 1 {
		store = stores[0] // an agent may not know it
	}
	for _, a := range accounts {
		if a.Store == "" && len(stores) <= 1 {
			return a
		}
		if a.Store != "" && a.Store == store {
			return a
		}
	}
	return Account{}
}

// withAccounts gives each target its account.
func withAccounts(targets []Target, accounts []Account) (all []Target, _ error) {
	mail := storesOf(targets, Reads)
	files := storesOf(targets, func(service string) bool { return service == WebDAV || service == Exchange })
	recipients := slice.Filter(accounts, func(a Account) bool {
		if a.Store == "" {
			return len(mail) <= 1
		}
		return len(mail) == 0 || slices.Contains(mail, a.Store)
	})
	if len(recipients) == 0 {
		return nil, fmt.Errorf("%w; fix: give --user STORE=ADDRESS for each of these: %s", ErrWhichStore, strings.Join(mail, ", "))
	}
	relays := make(map[string][]Target)
	for _, t := range targets {
		if Sends(t.Service) && t.store == "" && slices.Contains(mail, t.Node) {
			t.store = t.Node
		}
		switch {
		case Reads(t.Service), slices.Contains(mail, t.store):
			t.Account = accountOn(t.store, mail, accounts)
		case Sends(t.Service):
			relays[t.Service] = append(relays[t.Service], t)
			continue
		case len(files) <= 1:
			t.Account = cmp.Or(accountOn(t.store, files, accounts), recipients[0])
		default:
			t.Account = accountOn(t.store, files, accounts)
		}
		if t.Account == (Account{}) {
			t = t.blockedBy(v1.VerifyObstacle_VERIFY_OBSTACLE_NO_ACCOUNT, whyNoAccount(t.store))
		}
		all = append(all, t)
	}
	all = slices.Concat(all, pair(relays[MX], recipients), pair(relays[Submission], recipients))
	return append(all, ofUnusedAccounts(all, accounts)...), nil
}

// ofUnusedAccounts names the stores that have an account and no target, so that they do not look tested.
func ofUnusedAccounts(targets []Target, accounts []Account) (unused []Target) {
	for _, a := range accounts {
		if a.Store == "" || slices.ContainsFunc(targets, func(t Target) bool { return t.Account == a }) {
			continue
		}
		t := Target{Node: url.PathEscape(a.Store), Service: IMAP, Account: a} // members take only visible ASCII
		why := "no node serves this store; fix: correct its name in --user, or see `roster status`"
		unused = append(unused, t.blockedBy(v1.VerifyObstacle_VERIFY_OBSTACLE_NODE_LEFT, why))
	}
	return unused
}

func whyNoAccount(store string) string {
	if store == "" {
		return "its store is not known; fix: write `storage` in the agent's config"
	}
	return "no account is on its store; fix: add --user " + store + "=ADDRESS"
}

// accountsOfASender limits the messages for one sender. With local stores, each node has an account, and
// the number of all pairs would grow with the square.
const accountsOfASender = 4

// pair is for senders that serve all stores. It uses each sender and each account.
func pair(senders []Target, accounts []Account) (pairs []Target) {
	if len(senders) == 0 {
		return nil
	}
	toUseAll := (len(accounts) + len(senders) - 1) / len(senders)
	each := max(min(len(accounts), accountsOfASender), toUseAll)
	for _, t := range senders {
		for range each {
			t.Account = accounts[len(pairs)%len(accounts)]
			pairs = append(pairs, t)
		}
	}
	return pairs
}
