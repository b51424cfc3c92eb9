package config

import (
	"slices"

	"roster/agent/mailserver/known"
	"roster/agent/watch/mailcert"
	traits "roster/internal/mail/service"
	"roster/proto/naming"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// mostSenderAddresses is how many addresses of a sender members store.
const mostSenderAddresses = 16

// certificate checks the keys for the certificate of a daemon.
func (c *checker) certificate(d *filev1.DaemonConfig, at strictyaml.Path) {
	if d.GetKeyFile() != "" && d.GetCertificateFile() == "" {
		c.add(at.To("key_file"), "give `certificate_file` too", "the key has no certificate")
	}
	if d.GetCertificateName() != "" {
		c.named(at.To("certificate_name"), naming.Domain, d.GetCertificateName())
	}
	_, reloads := known.As[mailcert.Reloader](d)
	reloads = reloads || SoftwareName(d) != "" // its driver reloads it
	hasTLS := slices.ContainsFunc(d.GetServices(), func(s *filev1.ServiceConfig) bool {
		return slices.ContainsFunc(s.GetEndpoints(), func(e *filev1.EndpointConfig) bool { return e.GetTls() > v1.Tls_TLS_NONE })
	})
	hasCommand := len(d.GetReload()) > 0
	asks := at.To("reload_certificate")
	if d.ReloadCertificate == nil {
		asks = at.To("reload")
	}
	switch {
	case d.ReloadCertificate != nil && !d.GetReloadCertificate() && hasCommand:
		c.add(at.To("reload"), "remove `reload_certificate: false`, or remove the command", "nothing runs this command")
	case !d.GetReloadCertificate() && !hasCommand:
	case !hasTLS:
		c.add(asks, "give an endpoint `tls: starttls` or `tls: implicit`", "no probe of daemon %s sees a certificate", NameOf(d))
	case !reloads && (!hasCommand || d.GetCertificateFile() == ""):
		c.add(asks, "give `certificate_file`, `key_file` and `reload`, a command that cuts no session", "the agent does not know how to reload daemon %s", NameOf(d))
	}
}

// sender checks how a daemon says that it appears to receivers.
func (c *checker) sender(d *filev1.DaemonConfig, at strictyaml.Path) {
	s := d.GetSender()
	if s != nil && !slices.ContainsFunc(d.GetServices(), func(s *filev1.ServiceConfig) bool { return s.GetName() == traits.Outbound }) {
		c.add(at, "move it to the daemon with the service smtp-outbound", "daemon %s does not send", NameOf(d))
	}
	if len(s.GetAddresses()) > mostSenderAddresses {
		c.add(at.To("addresses"), "list fewer", "there are more than %d addresses", mostSenderAddresses)
	}
	for i, text := range s.GetAddresses() {
		if _, ok := naming.Published(text); !ok {
			c.add(at.To("addresses").Item(i), "write the IP address that receivers see, as 192.0.2.7", "%q is not the address of a host", text)
		}
	}
	if s.GetHelo() != "" {
		c.named(at.To("helo"), naming.Domain, s.GetHelo())
	}
}
