package rpc

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client/identity"
	"roster/proto/duration"
	"roster/proto/hostport"
	"roster/server/rpc/rpcerror"
)

// requireID returns an error if a request does not name its node or plan.
func requireID(noun, id string) error {
	if id == "" {
		return rpcerror.Invalid("id is missing: name a %s, as `roster %s list` shows them", noun, noun)
	}
	return nil
}

// requireReason returns an error if the reason is blank. Other operators need to see the
// reason in the status.
func requireReason(reason, example string) error {
	if strings.TrimSpace(reason) == "" {
		return rpcerror.Invalid("reason is missing: tell other operators why, for example `--reason %q`", example)
	}
	return nil
}

// checkDuration returns an error if d is set and is outside the range [1s, most].
func checkDuration(field string, d *durationpb.Duration, most time.Duration) error {
	if d != nil && (d.CheckValid() != nil || d.AsDuration() < time.Second || d.AsDuration() > most) {
		return rpcerror.Invalid("%s is %s: give one from %s to %s", field, duration.Text(d.AsDuration()), duration.Text(time.Second), duration.Text(most))
	}
	return nil
}

// checkAddress returns an error if other members cannot dial an address.
func checkAddress(what, address string) error {
	if err := hostport.Check(address); err != nil {
		return fmt.Errorf("%s %w", what, err)
	}
	return nil
}

// checkParty returns an error unless party has the form KIND/NAME, such as user/anna.
func checkParty(party string) error {
	kind, name, _ := strings.Cut(party, "/")
	if !slices.Contains([]string{"user", "agent", "member"}, kind) || identity.ValidateName(name) != nil {
		return rpcerror.Invalid("party %q is wrong: write user/NAME, agent/NODE or member/NAME", party)
	}
	return nil
}
