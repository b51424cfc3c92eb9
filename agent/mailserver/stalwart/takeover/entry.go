package takeover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/agent/config"
	"roster/agent/mailserver/stalwart"
	"roster/internal/mail/background"
	"roster/internal/slice"
	filev1 "roster/proto/roster/file/v1"
)

var errSharedAsLocal = errors.New("several nodes can use Stalwart's database, but its `storage` is local\n" +
	"  fix: give --storage the same name on all of them, such as postgresql-1")

// takenOver returns the entry with which the agent runs a Stalwart and places its tasks, and notes about it.
func takenOver(ctx context.Context, server stalwart.Running, d *filev1.DaemonConfig) (next *filev1.DaemonConfig, notes []string, err error) {
	next = proto.CloneOf(d)
	switch d.GetDriver() {
	case config.DriverStalwart:
	case config.DriverSystemd:
		if next.Stalwart, notes, err = sectionFor(server.Process(), d); err != nil {
			return nil, nil, err
		}
		next.Name, next.Driver, next.Systemd = config.NameOf(d), config.DriverStalwart, nil
	default:
		return nil, nil, fmt.Errorf("--take-over needs a Stalwart under a systemd unit, and this one has `driver: %s`\n  fix: leave the flag out", d.GetDriver())
	}
	tasks := stalwart.Tasks(next)
	if len(tasks) > 0 && !config.IsSharedStorage(d.GetStorage()) {
		return nil, nil, errSharedAsLocal
	}
	if err := completeHostname(next.GetStalwart()); err != nil {
		return nil, nil, err
	}
	for _, task := range tasks {
		if slices.Contains(serviceNames(next), task) {
			continue
		}
		if task == background.Push {
			why, err := server.WhyNoPush(ctx)
			if err != nil {
				return nil, nil, err
			}
			if why != "" {
				notes = append(notes, "Push stays as it is, because "+why+".")
				continue
			}
		}
		next.Services = append(next.Services, &filev1.ServiceConfig{Name: task})
	}
	return next, notes, nil
}

// givenBack returns the entry with which the agent leaves a Stalwart to its unit.
func givenBack(d *filev1.DaemonConfig) *filev1.DaemonConfig {
	next, section := proto.CloneOf(d), d.GetStalwart()
	next.Name, next.Driver = config.NameOf(d), config.DriverSystemd
	next.Systemd = &filev1.SystemdConfig{Unit: section.GetUnit()}
	next.Stalwart = &filev1.StalwartConfig{Admin: section.GetAdmin(), PasswordFile: section.GetPasswordFile()}
	if name := filepath.Base(cmp.Or(section.GetProgram(), "stalwart")); name != "stalwart" {
		next.Stalwart.Program = name
	}
	next.Services = slices.DeleteFunc(next.Services, func(s *filev1.ServiceConfig) bool {
		return slices.Contains(background.All(), s.GetName())
	})
	return next
}

// describe lists what differs between two entries.
func describe(before, after *filev1.DaemonConfig) (changes []string) {
	was, is := before.GetStalwart(), after.GetStalwart()
	for _, value := range []struct{ key, before, after string }{
		{"driver", before.GetDriver(), after.GetDriver()},
		{"storage", before.GetStorage(), after.GetStorage()},
		{"hostname", was.GetHostname(), is.GetHostname()},
		{"admin", was.GetAdmin(), is.GetAdmin()},
		{"password_file", was.GetPasswordFile(), is.GetPasswordFile()},
	} {
		if value.after != "" && value.after != value.before {
			changes = append(changes, fmt.Sprintf("`%s: %s`", value.key, value.after))
		}
	}
	if added := onlyIn(after, before); added != "" {
		changes = append(changes, "the services "+added)
	}
	if removed := onlyIn(before, after); removed != "" {
		changes = append(changes, "without the services "+removed)
	}
	return changes
}

// onlyIn lists the services that one entry has, and the other lacks.
func onlyIn(one, other *filev1.DaemonConfig) string {
	inOther := func(name string) bool { return slices.Contains(serviceNames(other), name) }
	return strings.Join(slices.DeleteFunc(serviceNames(one), inOther), ", ")
}

func serviceNames(d *filev1.DaemonConfig) []string {
	return slice.Map(d.GetServices(), (*filev1.ServiceConfig).GetName)
}

// lacksHeader reports whether an endpoint has no `proxy_protocol`.
func lacksHeader(d *filev1.DaemonConfig) bool {
	return slices.ContainsFunc(d.GetServices(), func(s *filev1.ServiceConfig) bool {
		return slices.ContainsFunc(s.GetEndpoints(), func(e *filev1.EndpointConfig) bool { return e.GetProxyProtocol() == 0 })
	})
}
