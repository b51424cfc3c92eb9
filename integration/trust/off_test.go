package trust

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	"roster/client/identity"
	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
)

func TestAClusterThatWasOffBeyondAllCertificatesStartsAgain(t *testing.T) {
	require.Long(t)
	t.Parallel()
	c := cluster.New(t, cluster.Options{Validity: short, Members: 2})
	files := []identity.Files{c.Admin()}
	for _, m := range c.Members {
		m.Kill()
		files = append(files, identity.In(m.Data))
	}
	await.Within(t, bound, 100*time.Millisecond, "all certificates have ended", func() error {
		for _, f := range files {
			if !f.Expired() {
				return errors.New(f.Cert)
			}
		}
		return nil
	})
	for _, m := range c.Members {
		m.Start()
	}
	// The admin's certificate has ended, too. Root on a member's host makes a new admin.
	own, m := files[1], c.Members[0]
	dir := filepath.Join(c.Dir, "anna")
	cluster.Until(t, bound, "a member's host makes a new admin", func() error {
		r := cluster.Run(t, "user", "create", "anna", "--role", "admin", "--out", dir, "--member", m.Address, "--ca", own.CA, "--cert", own.Cert, "--key", own.Key)
		if r.Code != 0 {
			return errors.New(r.String())
		}
		return nil
	})
	anna := identity.In(dir)
	cluster.Run(t, "token", "create", "agent", "--member", m.Address, "--ca", anna.CA, "--cert", anna.Cert, "--key", anna.Key).OK(t)
}
