package cluster

import (
	"fmt"
	"strings"
	"time"

	"roster/internal/explain"
	v1 "roster/proto/roster/v1"
)

// AwaitUnsafe waits until status is not OK, and has a finding with this code for which the alert RosterUnsafe
// pages. The text of status must then name a fix.
func (c *Cluster) AwaitUnsafe(bound time.Duration, code, fix string) {
	c.t.Helper()
	Until(c.t, bound, "status pages for "+code, func() error {
		var status struct {
			State    string
			Findings []struct {
				Cause   Reason
				Effects []struct{ Code string }
			}
		}
		if err := c.JSON(&status, "status"); err != nil {
			return err
		}
		for _, f := range status.Findings {
			finding := &v1.Finding{}
			for _, effect := range f.Effects {
				finding.Effects = append(finding.Effects, &v1.Reason{Code: effect.Code})
			}
			if status.State != "ok" && f.Cause.Is(code) && explain.Unsafe(finding) {
				return nil
			}
		}
		return fmt.Errorf("%+v", status)
	})
	if text := c.CLI("status", "--all").Stdout; !strings.Contains(strings.Join(strings.Fields(text), " "), fix) {
		c.t.Errorf("status does not name %s:\n%s", fix, text)
	}
}
