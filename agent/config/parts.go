package config

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"roster/agent/health/check"
	"roster/internal/health/checkpart"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

// hasOwnCheck reports whether the operator has written a command or a login for a daemon.
func hasOwnCheck(d *filev1.DaemonConfig) bool {
	c := d.GetCheck()
	return len(c.GetCommand()) > 0 || c.GetUser() != "" || c.GetPasswordFile() != ""
}

// ChooseParts applies the config of a daemon to the parts of its default check. A part that is off stays
// in the list as not tried.
func ChooseParts(d *filev1.DaemonConfig, offered []checkpart.Part) (all []checkpart.Part) {
	for _, p := range offered {
		if p.Name == checkpart.Login && d.GetCheck().GetUser() != "" {
			continue // the operator's check does that
		}
		if why := whyOff(d, p); why != "" && p.Try != nil {
			p.Try, p.Does = nil, why
		}
		if hasOwnCheck(d) {
			p.MayNotFit = true // that may be why the operator has written a check
		} else {
			p.Interval = cmp.Or(d.GetCheck().GetInterval().AsDuration(), p.Interval)
		}
		all = append(all, p)
	}
	return all
}

// whyOff returns why the config of a daemon turns a part off, or "".
func whyOff(d *filev1.DaemonConfig, p checkpart.Part) string {
	on, written := d.GetCheck().GetParts()[p.Name]
	switch {
	case on:
		return ""
	case written:
		return "the config turns it off"
	case p.OptIn:
		return fmt.Sprintf("it is off for this kind of daemon; to try it, write `parts: {%s: true}` under `check`", p.Name)
	}
	return ""
}

// PartCheck returns the check that runs a part. dir is the daemon's folder.
func PartCheck(p checkpart.Part, dir string, attempt func() checkpart.Attempt) check.Config {
	return check.Config{
		Func:     func(ctx context.Context) error { return p.Try(ctx, attempt()) },
		Interval: cmp.Or(p.Interval, check.DefaultInterval), Timeout: p.Timeout, StallAfter: p.StallAfter,
		Record: strings.TrimSuffix(CheckRecord(dir)+"."+p.Name+"."+p.Service, "."),
	}
}

// checkParts checks the keys with which a daemon adjusts its default check.
func (c *checker) checkParts(d *filev1.DaemonConfig, at strictyaml.Path) {
	for _, name := range slices.Sorted(maps.Keys(d.GetCheck().GetParts())) {
		if !slices.Contains(checkpart.Names(), name) {
			c.Add("", at.To("check").To("parts").To(name), fmt.Sprintf("no check has the part %q", name), "write one of "+strings.Join(checkpart.Names(), ", "))
		}
	}
	if to := d.GetCheck().GetRecipient(); to != "" && !isRecipient(to) {
		c.Add("", at.To("check").To("recipient"), "this is not a mail address", "write one local address in ASCII, such as postmaster@example.org")
	}
}

// maxAddress is the longest mail address of RFC 5321.
const maxAddress = 254

// recipientForm allows a name without a domain, as LMTP does.
var recipientForm = regexp.MustCompile(`^[\w.!#$%&'*+/=?^{|}~-]+(@[\w-]+(\.[\w-]+)*)?$`)

// isRecipient reports whether a text is one address. A server refuses other forms before any lookup, so
// the check would always pass.
func isRecipient(text string) bool { return len(text) <= maxAddress && recipientForm.MatchString(text) }
