package stalwart

import (
	"context"

	"roster/agent/check"
	"roster/agent/daemon"
	home "roster/agent/internal/mailserver/stalwart"
	"roster/internal/health/checkpart"
	filev1 "roster/proto/roster/file/v1"
)

// Driver runs one Stalwart.
type Driver struct{ home *home.Driver }

// New returns a driver that continues to manage the process of an earlier driver with the same folder.
// If restart is true, the old process ends before a new one starts, even if both could run at the same time.
func New(spec daemon.Spec, c *filev1.StalwartConfig, restart bool) (*Driver, error) {
	d, err := home.New(spec, c, restart)
	if err != nil {
		return nil, err
	}
	return &Driver{d}, nil
}

// Set changes the services of Stalwart.
func (d *Driver) Set(ctx context.Context, want daemon.Set) error { return d.home.Set(ctx, want) }

// Replace starts a new process that replaces the running one.
func (d *Driver) Replace(ctx context.Context) error { return d.home.Replace(ctx) }

// Observe returns the state of Stalwart and its services.
func (d *Driver) Observe(ctx context.Context) (daemon.Observation, error) {
	return d.home.Observe(ctx)
}

// Ended returns a channel that is closed when the current process ends.
func (d *Driver) Ended() <-chan struct{} { return d.home.Ended() }

// Close releases the driver's resources. Stalwart keeps running.
func (d *Driver) Close() error { return d.home.Close() }

// Check returns an error if Stalwart cannot read its database or its in-memory store.
func (d *Driver) Check(ctx context.Context) error { return d.home.Check(ctx) }

// HealthCheck returns Check for package check.
func (d *Driver) HealthCheck() check.Config { return d.home.HealthCheck() }

// Parts returns the parts of the default check.
func (d *Driver) Parts() []checkpart.Part { return d.home.Parts() }

// Bans returns the ban status of this host's addresses. It changes nothing.
func (d *Driver) Bans(ctx context.Context) (Bans, error) {
	bans, err := d.home.Bans(ctx)
	return Bans(bans), err
}

// Inspect adds the ban status and advice about limits to the result of `roster agent check`.
func (d *Driver) Inspect(ctx context.Context, c *filev1.DaemonCheck) { d.home.Inspect(ctx, c) }

// SharesQueue reports whether the queue is in a store that other nodes reach too.
func (d *Driver) SharesQueue() bool { return d.home.SharesQueue() }

// CountQueue returns the number of messages in Stalwart's queue.
func (d *Driver) CountQueue(ctx context.Context) (uint32, error) { return d.home.CountQueue(ctx) }

// CertificateFiles returns the files of Stalwart's default certificate. They are empty if its database has it.
func (d *Driver) CertificateFiles(ctx context.Context) (certificate, key string, err error) {
	return d.home.CertificateFiles(ctx)
}

// ReloadCertificate makes all Stalwarts of the store read their certificates again.
func (d *Driver) ReloadCertificate(ctx context.Context) error { return d.home.ReloadCertificate(ctx) }

// Sender returns how Stalwart appears to receivers. An error beside a result says what it may lack.
func (d *Driver) Sender(ctx context.Context) (*filev1.SenderConfig, error) {
	return d.home.Sender(ctx)
}

// Software implements daemon.Describer.
func (d *Driver) Software() daemon.Software { return d.home.Software() }

// ClosesAlone implements daemon.Selector.
func (d *Driver) ClosesAlone(service string) bool { return d.home.ClosesAlone(service) }

// CountTasks returns the number of tasks that wait for `indexing` or `housekeeping`, on all nodes.
func (d *Driver) CountTasks(ctx context.Context, service string) (uint32, error) {
	return d.home.CountTasks(ctx, service)
}
