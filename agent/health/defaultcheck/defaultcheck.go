// Package defaultcheck puts together the check that a daemon has without any setting: the parts of its
// mail server, and those of its protocols. It runs no part.
package defaultcheck

import (
	"context"
	"time"

	"roster/agent/config"
	"roster/agent/health/envelope"
	"roster/agent/health/probe"
	"roster/agent/mailserver"
	"roster/internal/health/checkpart"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Check is the default check of a daemon.
type Check struct {
	Parts []checkpart.Part
	// Envelopes has the checks of SMTP and LMTP that run, by service.
	Envelopes map[string]*envelope.Check
}

// Daemon has what a default check is made from.
type Daemon struct {
	Config   *filev1.DaemonConfig
	Services []*v1.ServiceClaim
	Server   mailserver.Server
	Prober   *probe.Prober
	// Dir is the daemon's folder. If it is empty, the checks of SMTP store nothing.
	Dir string
	// ProbeNow makes the probes due. It may be nil.
	ProbeNow func(context.Context)
	// ProbesReplaced is true if the agent does not connect to the daemon's ports.
	ProbesReplaced bool
	// ServingInterval is the pause between probes of a service that answers.
	ServingInterval time.Duration
}

// Of returns the default check of a daemon.
func Of(d Daemon) Check {
	var offered []checkpart.Part
	if own, has := mailserver.As[mailserver.Checker](d.Server); has {
		offered = own.CheckParts()
	}
	envelopes := map[string]*envelope.Check{}
	adviser, _ := mailserver.As[envelope.Adviser](d.Server)
	witness, _ := mailserver.As[envelope.Witness](d.Server)
	for _, s := range d.Services {
		if !envelope.Applies(s) || d.ProbesReplaced || d.Config.GetDriver() == config.DriverBuiltin {
			continue
		}
		envelopes[s.GetName()] = envelope.New(envelope.Config{
			Service: s, Prober: d.Prober, Recipient: d.Config.GetCheck().GetRecipient(), Adviser: adviser,
			Witness: witness, Dir: d.Dir, RefusalsMayBan: envelope.LogsAreWatched, NoGreeting: d.ProbeNow,
		})
		part := envelopes[s.GetName()].Part()
		// An unknown server may ban this host for a recipient that it refuses.
		part.OptIn = d.Config.GetPreset() == "" && d.Config.GetCheck().GetRecipient() == ""
		// An operator who has slowed the probes wants few connections.
		if d.ServingInterval > part.Interval {
			part.Interval = d.ServingInterval
		}
		offered = append(offered, part)
	}
	parts := config.ChooseParts(d.Config, offered)
	for _, p := range parts {
		if p.Name == checkpart.Envelope && p.Try == nil {
			delete(envelopes, p.Service)
		}
	}
	return Check{Parts: parts, Envelopes: envelopes}
}
