package probes_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"roster/agent/health/probe"
	"roster/integration/rig/await"
	v1 "roster/proto/roster/v1"
)

// apacheConfig serves WebDAV, with and without TLS.
const apacheConfig = `
ServerRoot DIR
ServerName mail.example.test
PidFile DIR/pid
ErrorLog DIR/log
DefaultRuntimeDir DIR
Listen 127.0.0.1:PLAIN
Listen 127.0.0.1:SECURE
LoadModule mpm_event_module /usr/lib/apache2/modules/mod_mpm_event.so
LoadModule authz_core_module /usr/lib/apache2/modules/mod_authz_core.so
LoadModule ssl_module /usr/lib/apache2/modules/mod_ssl.so
LoadModule dav_module /usr/lib/apache2/modules/mod_dav.so
LoadModule dav_fs_module /usr/lib/apache2/modules/mod_dav_fs.so
User nobody
Group nogroup
DocumentRoot DIR/www
DavLockDB DIR/lock
<Directory DIR/www>
  Dav On
  Require all granted
</Directory>
<VirtualHost 127.0.0.1:SECURE>
  SSLEngine on
  SSLCertificateFile DIR/cert
  SSLCertificateKeyFile DIR/key
</VirtualHost>
`

func startApache(t *testing.T) server {
	t.Helper()
	if _, err := exec.LookPath("apache2"); err != nil {
		t.Skip("Apache is not installed")
	}
	s, values := newServer(t, "PLAIN", "SECURE")
	s.write(t, "apache.conf", values.Replace(apacheConfig))
	must(t, os.Mkdir(filepath.Join(s.dir, "www"), 0o755))
	run(t, s.dir, "apache2", "-D", "FOREGROUND", "-f", filepath.Join(s.dir, "apache.conf"))
	await.Within(t, time.Minute, 20*time.Millisecond, "Apache answers", func() error {
		return new(probe.Prober).Check(t.Context(), s.endpoint("webdav", "PLAIN", v1.Tls_TLS_NONE))
	})
	return s
}
