package groups

import (
	"errors"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"roster/internal/diagnosis"
	"roster/internal/users/usergroup"
)

// This file judges the ways into Dovecot that only ask the userdb. They do harm only if an MTA uses them.

const (
	fixQuota = "see `roster agent quota-policy --help`"
	fixLDA   = "deliver by LMTP, and remove dovecot-lda from main.cf and master.cf"
)

var (
	errQuotaStatus = errors.New("defers all mail for the users of other nodes")
	errNoQuotaPort = errors.New("does not answer `roster agent quota-policy`")
	errLDA         = errors.New("cannot pass mail to another node")

	ldaCommand    = regexp.MustCompile(`dovecot-lda|dovecot/deliver`)
	policyCommand = regexp.MustCompile(`\bagent quota-policy`)
)

// judgeCalls returns what fails, and what may fail, with the calls of one Postfix.
func judgeCalls(calls usergroup.Calls, listeners []quotaListener) (w ways) {
	for _, l := range listeners {
		if slices.ContainsFunc(calls.Policies, l.isAt) {
			w.gaps = append(w.gaps, diagnosis.Errorf("the local Postfix asks quota-status directly, which %w; fix: %s", errQuotaStatus, fixQuota))
			break
		}
	}
	if usesPolicy(calls) && !slices.ContainsFunc(listeners, quotaListener.isOurs) {
		w.gaps = append(w.gaps, diagnosis.Errorf("the config of Dovecot lacks %s, so it %w; fix: %s", quotaInclude, errNoQuotaPort, fixQuota))
	}
	if slices.ContainsFunc(calls.Commands, ldaCommand.MatchString) {
		w.gaps = append(w.gaps, diagnosis.Errorf("the local Postfix delivers with dovecot-lda, which %w; fix: %s", errLDA, fixLDA))
	} else if slices.ContainsFunc(calls.PossibleCommands, ldaCommand.MatchString) {
		w.doubts = append(w.doubts, diagnosis.Errorf("the local Postfix can deliver with dovecot-lda, which %w; fix: %s", errLDA, fixLDA))
	}
	return w
}

func usesPolicy(calls usergroup.Calls) bool {
	return slices.ContainsFunc(calls.Commands, policyCommand.MatchString)
}

// judgeRemoteQuota finds a port of quota-status that the MTA of another host can ask.
func judgeRemoteQuota(set settings, _ string) error {
	for _, l := range set.quotaListeners() {
		if l.port != "" && !l.isOurs() && !l.isLocal {
			return diagnosis.Errorf("other hosts can ask quota-status at port %.10s, which %w; fix: %s, and remove that listener", l.port, errQuotaStatus, fixQuota)
		}
	}
	return nil
}

// quotaListener is a listener of quota-status. It has a path or a port.
type quotaListener struct {
	name, path, port string
	isLocal          bool
}

func (l quotaListener) isOurs() bool { return l.name == quotaListenerName }

// isAt reports whether a policy socket of Postfix leads to a listener. Folders differ in a chroot,
// and a host may be a balancer, so neither counts.
func (l quotaListener) isAt(socket string) bool {
	if path, isUnix := strings.CutPrefix(socket, "unix:"); isUnix {
		return filepath.Base(path) == filepath.Base(l.path)
	}
	return strings.HasSuffix(socket, ":"+l.port)
}

// quotaListeners returns the listeners of all services that run quota-status.
func (set settings) quotaListeners() (all []quotaListener) {
	for _, service := range set.sections("service/") {
		if !strings.Contains(set[service+"executable"], "quota-status") {
			continue
		}
		for _, at := range set.sections(service + "unix_listener/") {
			all = append(all, quotaListener{path: set.first(at+"path", at+"name")})
		}
		for _, at := range set.sections(service + "inet_listener/") {
			if set.on(at + "port") {
				hosts := set.first(at+"address", at+"listen", "listen")
				all = append(all, quotaListener{name: filepath.Base(at), port: set[at+"port"], isLocal: onlyLoopback(hosts)})
			}
		}
	}
	return all
}

func onlyLoopback(hosts string) bool {
	for _, host := range words(hosts) {
		if a, _ := netip.ParseAddr(strings.Trim(host, "[]")); !a.IsLoopback() && host != "localhost" {
			return false
		}
	}
	return hosts != ""
}
