package agent

import (
	"context"
	"sync"

	"google.golang.org/protobuf/proto"

	"roster/agent/config"
	"roster/agent/health/monitor"
	"roster/agent/mailserver"
	"roster/agent/secrets"
	"roster/internal/diagnosis/redact"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Texts leave an agent in two ways: in heartbeats, and in the result of Inspect.

// cleanReports gives the link the monitor's heartbeats, without secrets and mail addresses.
type cleanReports struct {
	*monitor.Monitor
	secrets *secrets.Keeper
}

// Heartbeat implements link.Reports.
func (r cleanReports) Heartbeat() *v1.Heartbeat { return r.secrets.Clean(r.Monitor.Heartbeat()) }

// watchSecrets adds the secrets in the settings of a mail server.
func (a *Agent) watchSecrets(server mailserver.Server) {
	if own, has := mailserver.As[mailserver.SecretHolder](server); has {
		a.secrets.Watch(own.Secrets)
	}
}

// withoutSecrets returns the result of Inspect without secrets. The lines for Dovecot stay whole, since
// the operator copies them.
func (a *Agent) withoutSecrets(ctx context.Context, found *filev1.AgentCheck) *filev1.AgentCheck {
	var wait sync.WaitGroup
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx)) // an interrupt must not leave a source unread
	wait.Go(func() { a.secrets.Run(ctx) })
	a.secrets.Refresh(ctx)
	cancel()
	wait.Wait()
	for _, d := range found.GetDaemons() {
		d.Config = config.WithoutSecretValues(d.GetConfig())
	}
	clean := proto.CloneOf(redact.Strings(found, func(_, text string) string { return a.secrets.Remove(text) }))
	for i, d := range found.GetDaemons() {
		clean.Daemons[i].UserLines = d.GetUserLines()
	}
	return clean
}
