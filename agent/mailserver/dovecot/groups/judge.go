package groups

import (
	"cmp"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"roster/internal/diagnosis"
)

// The faults of the guard. Each is a part of a sentence.
var (
	errAddress     = errors.New("is not an IP address with the first of six ports")
	errNotTmpfs    = errors.New("is not on tmpfs, so the node would keep its users after a boot")
	errNotIncluded = errors.New("lacks Roster's part")
	errMisplaced   = errors.New("must come before Roster's part of Dovecot's config")
	errOverridden  = errors.New("differs from Roster's part of Dovecot's config")
	errBypass      = errors.New("answers without asking which node has the user")
	errPublic      = errors.New("is public, so several nodes would open its mailboxes")
	errHibernation = errors.New("hibernated sessions of Dovecot 2.3 cannot be ended for one user")
)

// judge returns the first fault of some settings, or else all their gaps.
func (s *Server) judge(series string, all map[string]settings, own netip.AddrPort) finding {
	f := finding{settings: all, quotaListeners: all["doveadm"].quotaListeners(), judged: time.Now()}
	for _, set := range all {
		f.shares = f.shares || set.namespace("shared") != ""
	}
	f.separates = true
	for _, view := range enabled(all) {
		f.separates = f.separates && separatesIn(all[view].databases("userdb"))
		f.fault = cmp.Or(f.fault, s.judgeChain(all[view], "userdb", series, own), judgeMailboxes(all[view], view, series))
	}
	if f.fault == nil {
		f.gaps = s.gaps(series, all, own)
	}
	return f
}

// enabled returns the views without the protocols that are off.
func enabled(all map[string]settings) []string {
	on := []string{"imap", "pop3", "lmtp"}
	if all["doveadm"]["protocols"] != "" {
		on = all["doveadm"].list("protocols")
	}
	on = append(on, "doveadm", "lda", "indexer-worker")
	return slices.DeleteFunc(slices.Clone(views), func(view string) bool { return !slices.Contains(on, view) })
}

// judgeChain checks that Roster's databases of a kind come last and unchanged, and that every
// successful lookup reaches them.
func (s *Server) judgeChain(set settings, kind, series string, own netip.AddrPort) error {
	chain := set.databases(kind)
	ours := slices.DeleteFunc(s.databases(series, own, separatesIn(chain)), func(db database) bool { return db.Kind != kind })
	ours = slices.DeleteFunc(ours, func(want database) bool { // Dovecot may not have been reloaded since an upgrade of Roster
		return want.isNewer() && !slices.ContainsFunc(chain, func(db database) bool { return db.Name == want.Name })
	})
	first := slices.IndexFunc(chain, func(db database) bool { return db.Name == ours[0].Name })
	if first < 0 {
		return diagnosis.Errorf("the config of Dovecot %w; fix: add `!include %s` at its end", errNotIncluded, s.cfg.Include)
	}
	if first == 0 || len(chain) != first+len(ours) {
		return diagnosis.Errorf("your own %s %w; fix: move `!include %s` below the last %s", kind, errMisplaced, s.cfg.Include, kind)
	}
	for i, want := range ours {
		want.Settings["name"] = want.Name
		if !maps.Equal(chain[first+i].Settings, want.Settings) {
			return overridden(kind + " " + want.Name)
		}
	}
	return judgeResults(chain[:first])
}

func overridden(what string) error {
	return diagnosis.Errorf("%s %w; fix: remove any line that overrides it", what, errOverridden)
}

// judgeResults checks that none of the operator's databases returns a success.
func judgeResults(chain []database) error {
	found := false // an earlier database may have succeeded
	for _, db := range chain {
		set := db.Settings
		if set["deny"] == "yes" || set["pass"] == "yes" {
			continue
		}
		success := "continue-ok"
		if set["master"] == "yes" {
			success = "continue"
		}
		afterSuccess := found && !slices.Contains([]string{"found", "authenticated"}, set["skip"])
		for _, key := range []string{"result_success", "result_failure", "result_internalfail"} {
			fix, succeeded := "continue", afterSuccess
			if key == "result_success" {
				fix, succeeded = success, true
			}
			if set[key] == "return-ok" || set[key] == "return" && succeeded {
				return diagnosis.Errorf("the %s %.60s of Dovecot %w; fix: set `%s = %s` in it", db.Kind, db.Name, errBypass, key, fix)
			}
			found = found || set[key] == "continue-ok"
		}
	}
	return nil
}

// judgeMailboxes checks that the agent can find and end each use of a mailbox.
func judgeMailboxes(set settings, view, series string) error {
	switch public := set.namespace("public"); {
	case public != "":
		return diagnosis.Errorf("the namespace %.60s of Dovecot %w; fix: remove it", public, errPublic)
	case view == "imap" && series == series23 && set.on("imap_hibernate_timeout"):
		return diagnosis.Errorf("%w; fix: set `imap_hibernate_timeout = 0`", errHibernation)
	}
	return nil
}

func (set settings) on(key string) bool {
	return !slices.Contains([]string{"", "no", "0", "0 secs"}, set[key])
}

// namespace returns the first namespace of a type, or "".
func (set settings) namespace(kind string) string {
	for _, key := range slices.Sorted(maps.Keys(set)) {
		name, ok := strings.CutPrefix(strings.TrimSuffix(key, "/type"), "namespace/")
		if ok && set["namespace/"+name+"/type"] == kind && !set.on("namespace/"+name+"/disabled") {
			return name
		}
	}
	return ""
}
