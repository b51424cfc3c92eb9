package agent

import (
	"context"
	"strings"

	"roster/agent/internal/config"
	"roster/agent/internal/health/envelope"
	"roster/agent/internal/mailserver"
	"roster/agent/probe"
	"roster/internal/health/checkpart"
	"roster/internal/users/usergroup"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// defaultCheck is the default check of a daemon: the parts of its mail server, and those of its protocols.
type defaultCheck struct {
	parts []checkpart.Part
	// envelopes has the checks of SMTP and LMTP, by service.
	envelopes map[string]*envelope.Check
}

// checkedDaemon has what a default check is made from.
type checkedDaemon struct {
	config   *filev1.DaemonConfig
	services []*v1.ServiceClaim
	server   mailserver.Server
	prober   *probe.Prober
	// probeNow makes the probes due. It may be nil.
	probeNow func(context.Context)
}

func (a *Agent) defaultCheck(d checkedDaemon) defaultCheck {
	var offered []checkpart.Part
	if own, has := mailserver.As[mailserver.Checker](d.server); has {
		offered = own.CheckParts()
	}
	envelopes := map[string]*envelope.Check{}
	adviser, _ := mailserver.As[envelope.Adviser](d.server)
	for _, s := range d.services {
		if !envelope.Applies(s) || a.cfg.Probe != nil || d.config.GetDriver() == DriverBuiltin {
			continue
		}
		envelopes[s.GetName()] = envelope.New(envelope.Config{
			Service: s, Prober: d.prober, Recipient: d.config.GetCheck().GetRecipient(), Adviser: adviser,
			RefusalsMayBan: envelope.LogsAreWatched, NoGreeting: d.probeNow,
		})
		part := envelopes[s.GetName()].Part()
		// An unknown server may ban this host for a recipient that it refuses.
		part.OptIn = d.config.GetPreset() == "" && d.config.GetCheck().GetRecipient() == ""
		// An operator who has slowed the probes wants few connections.
		if a.servingInterval > part.Interval {
			part.Interval = a.servingInterval
		}
		offered = append(offered, part)
	}
	return defaultCheck{config.ChooseParts(d.config, offered), envelopes}
}

// attempt returns the circumstances in which the running agent tries a part now.
func (a *Agent) attempt() checkpart.Attempt {
	is := checkpart.Attempt{Observes: a.observer || !a.held.Acts()}
	for _, d := range a.daemons {
		if users := d.health.Report().GetUsers(); usergroup.On(users.GetGrouping()) {
			is.Owns = owner(users.GetGrouping(), usergroup.From(users.GetOwned()))
		}
	}
	return is
}

// owner returns the function for checkpart.Attempt.Owns. A server may drop the domain of a name, so a
// name must be in an owned group both with and without it.
func owner(by v1.Grouping, owned usergroup.Set) func(string) bool {
	return func(user string) bool {
		user = strings.ToLower(user)
		local, _, _ := strings.Cut(user, "@")
		if by == v1.Grouping_GROUPING_BY_NAME && !owned.Has(usergroup.Of(by, local)) {
			return false
		}
		return owned.Has(usergroup.Of(by, user))
	}
}
