package control

import (
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"roster/agent/mailserver/setup"
	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/registry"
)

// planLimits exempts the balancers' checks from the limits for each address, and the verifiers from all limits.
// Clients keep the limits, because the PROXY header names their addresses.
func (a api) planLimits(ctx context.Context, plan *setup.Plan, balancers change, verifiers []netip.Addr) error {
	const kind = registry.InboundThrottle
	limits, err := a.List(ctx, kind)
	for _, limit := range limits {
		exempt := change{add: verifiers, drop: balancers.drop}
		if limitsEachAddress(limit) {
			exempt.add = slices.Concat(balancers.add, verifiers)
		}
		before := limit.Inner("match").Text("else")
		if after := exempt.applyToCondition(before); limit.Has("enable") && after != before {
			plan.Add(fmt.Sprintf("Give Stalwart's limit %q the condition `%s`.", limit.Text("description"), after), func(ctx context.Context) error {
				return a.Change(ctx, kind, limit.Text("id"), object{"match/else": after})
			})
		}
	}
	return err
}

// exemptions matches the beginning of a condition that applyToCondition has written.
var exemptions = regexp.MustCompile(`^remote_ip != '([^']+)'(?: && |$)`)

// applyToCondition returns a condition that holds where the given one does, except for the exempt addresses.
func (c change) applyToCondition(condition string) string {
	var terms []string
	rest, changed := condition, false
	for !strings.Contains(unbracketed(rest), "||") {
		found := exemptions.FindStringSubmatch(rest)
		if found == nil {
			break
		}
		if rest = rest[len(found[0]):]; c.drops(found[1]) {
			changed = true
		} else {
			terms = append(terms, exemption(found[1]))
		}
	}
	for _, ip := range c.add {
		if term := exemption(ip.String()); !slices.Contains(terms, term) && !strings.Contains(rest, term) {
			terms, changed = append(terms, term), true
		}
	}
	switch {
	case !changed:
		return condition
	case rest == "true" || rest == "":
	case unbracketed(rest) == "":
		terms = append(terms, rest)
	default:
		terms = append(terms, "("+rest+")")
	}
	if len(terms) == 0 {
		return "true"
	}
	return strings.Join(terms, " && ")
}

func exemption(address string) string { return "remote_ip != '" + address + "'" }

// unbracketed returns the part of a condition that is outside all brackets.
func unbracketed(condition string) string {
	var outer strings.Builder
	depth := 0
	for _, r := range condition {
		switch {
		case r == '(':
			depth++
		case r == ')':
			depth--
		case depth == 0:
			outer.WriteRune(r)
		}
	}
	return outer.String()
}

// planBans changes the addresses that Stalwart never bans.
func (a api) planBans(ctx context.Context, plan *setup.Plan, c change) error {
	entries, err := a.All(ctx, registry.AllowedIP)
	var allowed []netip.Prefix
	for _, entry := range entries {
		address := entry.Text("address")
		if !c.drops(address) {
			allowed = append(allowed, admin.ParseNetwork(address)...)
			continue
		}
		plan.Add("Let Stalwart ban "+address+" again.", func(ctx context.Context) error {
			return a.Destroy(ctx, registry.AllowedIP, entry.Text("id"))
		})
	}
	exposed := slices.Compact(slices.Sorted(slices.Values(outside(allowed, c.add))))
	if len(exposed) == 0 {
		return err
	}
	plan.Add("Exempt "+strings.Join(exposed, ", ")+" from Stalwart's bans.", func(ctx context.Context) error {
		for _, address := range exposed {
			if err := a.createOnce(ctx, registry.AllowedIP, object{"address": address}); err != nil {
				return err
			}
		}
		return nil
	})
	return err
}
