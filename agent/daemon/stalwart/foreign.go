package stalwart

import (
	"context"

	"roster/agent/check"
	"roster/agent/daemon"
	home "roster/agent/internal/mailserver/stalwart"
	"roster/internal/health/checkpart"
	filev1 "roster/proto/roster/file/v1"
)

// Foreign is a Stalwart whose process belongs to another driver, such as a unit or a container.
// It adds the check and the counts to that driver. It changes Stalwart's settings only if its services
// include indexing or housekeeping.
type Foreign struct{ home *home.Foreign }

// Around returns a driver for the Stalwart that inner runs. sharedStore says whether other
// nodes can deliver the mail in its queue.
func Around(inner daemon.Driver, spec daemon.Spec, c *filev1.StalwartConfig, sharedStore bool) (*Foreign, error) {
	f, err := home.Around(inner, spec, c, sharedStore)
	if err != nil {
		return nil, err
	}
	return &Foreign{f}, nil
}

// Set passes the set to the inner driver. Before a stop, it waits for deliveries.
func (f *Foreign) Set(ctx context.Context, want daemon.Set) error { return f.home.Set(ctx, want) }

// AllowQueuedMail implements daemon.QueueGuard for the inner driver.
func (f *Foreign) AllowQueuedMail(allowed bool) { f.home.AllowQueuedMail(allowed) }

// Observe is like Driver.Observe.
func (f *Foreign) Observe(ctx context.Context) (daemon.Observation, error) {
	return f.home.Observe(ctx)
}

// Ended is like Driver.Ended.
func (f *Foreign) Ended() <-chan struct{} { return f.home.Ended() }

// Close is like Driver.Close.
func (f *Foreign) Close() error { return f.home.Close() }

// Check is like Driver.Check.
func (f *Foreign) Check(ctx context.Context) error { return f.home.Check(ctx) }

// HealthCheck is like Driver.HealthCheck.
func (f *Foreign) HealthCheck() check.Config { return f.home.HealthCheck() }

// Parts is like Driver.Parts.
func (f *Foreign) Parts() []checkpart.Part { return f.home.Parts() }

// Bans is like Driver.Bans.
func (f *Foreign) Bans(ctx context.Context) (Bans, error) {
	bans, err := f.home.Bans(ctx)
	return Bans(bans), err
}

// Inspect is like Driver.Inspect.
func (f *Foreign) Inspect(ctx context.Context, c *filev1.DaemonCheck) { f.home.Inspect(ctx, c) }

// SharesQueue is like Driver.SharesQueue.
func (f *Foreign) SharesQueue() bool { return f.home.SharesQueue() }

// CountQueue is like Driver.CountQueue.
func (f *Foreign) CountQueue(ctx context.Context) (uint32, error) { return f.home.CountQueue(ctx) }

// CountTasks is like Driver.CountTasks.
func (f *Foreign) CountTasks(ctx context.Context, service string) (uint32, error) {
	return f.home.CountTasks(ctx, service)
}

// CertificateFiles is like Driver.CertificateFiles.
func (f *Foreign) CertificateFiles(ctx context.Context) (certificate, key string, err error) {
	return f.home.CertificateFiles(ctx)
}

// ReloadCertificate is like Driver.ReloadCertificate.
func (f *Foreign) ReloadCertificate(ctx context.Context) error { return f.home.ReloadCertificate(ctx) }

// Sender is like Driver.Sender.
func (f *Foreign) Sender(ctx context.Context) (*filev1.SenderConfig, error) {
	return f.home.Sender(ctx)
}

// Software is like Driver.Software.
func (f *Foreign) Software() daemon.Software { return f.home.Software() }

// EndSessions calls the inner driver, if that can end single sessions.
func (f *Foreign) EndSessions(ctx context.Context, service string, most int) error {
	return f.home.EndSessions(ctx, service, most)
}

// StartsItself implements daemon.SelfStarter.
func (f *Foreign) StartsItself() { f.home.StartsItself() }
