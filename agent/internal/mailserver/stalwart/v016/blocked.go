package v016

import (
	"context"
	"fmt"
	"time"

	"roster/agent/internal/mailserver/stalwart/admin"
)

// outboundTask is a task that every process must start with. One without it stops
// accepting mail after exactly 1,024 messages, and probes do not notice that.
const outboundTask = "outboundMta"

// blockedTestInterval is the pause between two tests of a process whose role has no
// outboundMta. Each test uses up one of the 1,024 messages; see outboundTask.
const blockedTestInterval = time.Hour

// Blocked reports whether the process has stopped accepting mail. It skips processes that this
// driver started or that have a start role, because they began with outboundMta. The only certain test that
// sends no mail is a reload of the settings: a blocked process does not answer it.
func (v *Series) Blocked(ctx context.Context, c admin.Client) (is bool, detail string, err error) {
	a := api{c}
	p := v.Current(ctx)
	name := p.Environment(roleVariable)
	if name == "" || p.Ours() || StartRole(p) != "" {
		return false, "", nil
	}
	role, err := a.role(ctx, name)
	if err != nil || role == nil || role.performs(outboundTask) {
		return false, "", err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.tested != p.ID || !v.takesNoMail && time.Since(v.testedAt) > blockedTestInterval {
		err := a.applySettings(ctx)
		if ctx.Err() != nil {
			return false, "", ctx.Err()
		}
		v.tested, v.testedAt, v.takesNoMail = p.ID, time.Now(), admin.IsTimeout(err)
	}
	if v.takesNoMail {
		return true, fmt.Sprintf("Stalwart takes no mail any more, since its role %s has no task %s: restart it", name, outboundTask), nil
	}
	return false, fmt.Sprintf("Stalwart will take no more mail after 1,024 messages, since its role %s has no task %s: replace its process soon, with `roster node drain` and `roster node undrain`",
		name, outboundTask), nil
}

// IsBlocked reports whether the last test found that the current process no
// longer accepts mail.
func (v *Series) IsBlocked(ctx context.Context) bool {
	p := v.Current(ctx)
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.takesNoMail && v.tested == p.ID
}
