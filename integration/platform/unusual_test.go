package platform

import (
	"crypto/x509"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/integration/rig/testcert"
	"roster/internal/health/checkpart"
	"roster/internal/release"
)

// keepsMailAndOldName keeps the mail of one customer for ETRN, and the certificate of a former one.
const keepsMailAndOldName = `postconf defer_transports=relay relay_domains=etrn.test; postfix reload
cat >>/etc/dovecot/local.conf <<END
local_name former.test {
  ssl_cert = <$SHARED/former/certificate.pem
  ssl_key = <$SHARED/former/key.pem
}
END
doveadm reload`

// addOwnCheck gives Dovecot a check of the operator.
const addOwnCheck = `sed -i -E 's/^( *)- preset: dovecot.*/&\n\1  check: {command: [\/bin\/true]}/' /etc/roster/agent.yaml`

func TestAPlatformWithUnusualSettingsStaysOKWhileItsAgentsAreUpgraded(t *testing.T) {
	require.Slow(t)
	version := release.Newest().Version
	if os.Getenv("ROSTER_TEST_RELEASED") == "" {
		released, _ := cluster.Release(t, "../..", version)
		t.Setenv("ROSTER_TEST_RELEASED", released)
	}
	p := boot(t, platform.Options{})
	if p == nil {
		return
	}
	testcert.Pair{}.Issue(x509.RSA, -time.Hour, "former.test").Write(p.Shared + "/former")
	for _, h := range p.Hosts {
		h.Sh(keepsMailAndOldName)
		h.Agent.Program = os.Getenv("ROSTER_TEST_RELEASED")
	}
	p.Adopt()
	p.Hosts[0].Agent.Stop()
	p.Hosts[0].Sh(addOwnCheck)
	p.Hosts[0].Agent.Start()
	p.Serve()
	for _, h := range p.Hosts {
		h.Agent.Stop()
		h.Agent.Program = cluster.Binary(t)
		h.Agent.Start()
		cluster.Until(t, platform.Bound, "the new agent reports", func() error {
			node := p.CLI("node", "get", h.Name, "-o", "json").String()
			isOld := strings.Contains(node, `"agent_version": "`+version+`"`)
			return unless(!isOld && strings.Contains(node, checkpart.StoreRead), "it has the old version, or names no part")
		})
		cluster.Until(t, platform.Bound, "status is OK", p.StatusOK)
		p.staysOKWithKeptMail()
	}
}

func (p *fixture) staysOKWithKeptMail() {
	began := time.Now()
	await.Within(p.T, platform.Bound, workEvery, "each queue is judged", func() error {
		for _, h := range p.Hosts {
			h.Sh("echo hello | sendmail ann@etrn.test")
		}
		p.Must(errors.Join(p.noneClosed(), p.StatusOK()))
		return unless(time.Since(began) > 2*quietTime, "it is too early")
	})
}
