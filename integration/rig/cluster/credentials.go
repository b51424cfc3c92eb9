package cluster

import (
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"roster/client/identity"
)

// This file is for clusters that issue their own certificates.

// Admin returns the certificate files of the first admin.
func (c *Cluster) Admin() identity.Files {
	return identity.In(filepath.Join(c.Members[0].Data, "admin"))
}

// admin returns the certificate with which CLI runs commands.
func (c *Cluster) admin() Files {
	if c.validity != 0 {
		return Files(c.Admin())
	}
	return c.Certs("admin", "ann")
}

// Token creates a join token for an agent or a member. A new cluster has no authority for
// a moment.
func (c *Cluster) Token(role string, flags ...string) string {
	c.t.Helper()
	var token string
	Until(c.t, time.Minute, "create a token", func() error {
		r := c.CLI(append([]string{"token", "create", role}, flags...)...)
		if token = strings.TrimSpace(r.Stdout); r.Code != 0 {
			return fmt.Errorf("%s", r)
		}
		return nil
	})
	return token
}
