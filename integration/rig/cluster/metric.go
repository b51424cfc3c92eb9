package cluster

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"time"

	"roster/client/identity"
)

// AwaitMetric waits until a gauge without labels of its own has a value, at a member's HTTP address. viewer is
// zero for a cluster without certificates.
func (c *Cluster) AwaitMetric(bound time.Duration, address string, viewer identity.Files, name string, value int) {
	c.t.Helper()
	transport, scheme := &http.Transport{DisableKeepAlives: true}, "http://"
	if !viewer.IsZero() {
		config, err := identity.ClientTLS(viewer, c.Name)
		if err != nil {
			c.t.Fatal(err)
		}
		transport.TLSClientConfig, scheme = config, "https://"
	}
	client := &http.Client{Transport: transport, Timeout: bound}
	line := regexp.MustCompile(`(?m)^` + name + `(?:\{.*\})? (\S+)$`)
	Until(c.t, bound, fmt.Sprint(name, " is ", value), func() error {
		response, err := client.Get(scheme + address + "/metrics")
		if err != nil {
			return err
		}
		text, err := io.ReadAll(response.Body)
		if err := errors.Join(err, response.Body.Close()); err != nil {
			return err
		}
		if found := line.FindStringSubmatch(string(text)); found == nil || found[1] != fmt.Sprint(value) {
			return fmt.Errorf("%s: %q", response.Status, found)
		}
		return nil
	})
}
