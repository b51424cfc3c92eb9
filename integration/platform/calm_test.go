package platform

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/outage"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
)

var banned = regexp.MustCompile(`\] Ban (\S+)`)

// ROSTER_CALM sets another time, and keeps all processors busy.
func TestABusyPlatformWithGreylistingAndFail2banStaysCalm(t *testing.T) {
	require.Soak(t)
	p := start(t, platform.Options{Greylisting: true, Fail2ban: true})
	if p == nil {
		return
	}
	long := 30 * time.Minute
	if os.Getenv("ROSTER_CALM") != "" {
		long = outage.CalmTime(t)
		outage.KeepProcessorsBusy(t)
	}

	var operations, greylisted, failed atomic.Int64
	outage.StaysCalm(t, p.Cluster, func() {
		for _, h := range p.Hosts {
			go useOldPassword(p.ClientOf(h.Net.Address).From(p.Backend))
		}
		for began := time.Now(); time.Since(began) < long; {
			outage.Repeat(t.Context(), 10*time.Second, time.Second/2, func() error {
				err := p.usualWork(int(operations.Add(1)))
				if testmail.Code(err) == 450 {
					greylisted.Add(1)
				} else if err != nil {
					failed.Add(1)
					t.Logf("after %.0f s: %v", time.Since(began).Seconds(), err)
				}
				return nil
			})
			if err := errors.Join(p.noneClosed(), p.StatusOK()); err != nil {
				t.Errorf("after %.0f s: %v", time.Since(began).Seconds(), err)
			}
		}
	})
	t.Logf("of %d operations in %v, %d were greylisted, and %d failed", operations.Load(), long, greylisted.Load(), failed.Load())
	if greylisted.Load() == 0 {
		t.Error("greylisting was not in force")
	}
	for _, h := range p.Hosts {
		onlyTheOldPasswordIsBanned(t, h)
	}
}

// usualWork does one operation. Users come again, so that their mail passes the greylisting.
func (p *fixture) usualWork(number int) error {
	c := p.Client()
	works := []func(user string) error{c.Save, c.Receive, c.Send}
	return works[number%len(works)](accounts.User(number % 100))
}

// useOldPassword logs in often enough for a ban, which shows that fail2ban works.
func useOldPassword(c platform.Client) {
	for range 6 {
		_, _ = c.Login("ann@"+accounts.Domain, "old") // it fails
	}
}

func onlyTheOldPasswordIsBanned(t *testing.T, h *platform.Host) {
	log := h.Log("fail2ban")
	bans := banned.FindAllStringSubmatch(log, -1)
	if len(bans) != 1 || bans[0][1] != h.Platform.Backend.Net.Address {
		t.Errorf("%s has banned %v", h.Name, bans)
	}
	t.Logf("fail2ban on %s ignored %d failures of the host itself", h.Name, strings.Count(log, "by ignoreself"))
}
