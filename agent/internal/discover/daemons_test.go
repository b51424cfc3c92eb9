package discover

import (
	"maps"
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestPortsComeFromTheSettingsOfDovecotAndPostfix(t *testing.T) {
	const dovecot = "ssl = yes\nservice imap-login {\n  inet_listener imap {\n    port = 143\n  }\n  inet_listener imaps {\n    haproxy = yes\n    port = 993\n    ssl = yes\n  }\n}\n"
	want := map[int]offer{
		143: {service: "imap", tls: v1.Tls_TLS_STARTTLS},
		993: {service: "imap", tls: v1.Tls_TLS_IMPLICIT, proxy: v1.ProxyProtocol_PROXY_PROTOCOL_V2},
	}
	if got := dovecotPorts(dovecot); !maps.Equal(got, want) {
		t.Errorf("Dovecot: %v", got)
	}
	const master = "25 inet n - y - 1 postscreen\n[::]:465 inet n - y - - smtpd -o smtpd_tls_wrappermode=yes\n2525 inet n - y - - smtpd\nqmgr unix n - n 300 1 qmgr\n"
	want = map[int]offer{
		25:   {service: "smtp-inbound", proxy: v1.ProxyProtocol_PROXY_PROTOCOL_V1},
		465:  {service: "submission", tls: v1.Tls_TLS_IMPLICIT},
		2525: {service: "smtp-outbound"},
	}
	if got := postfixPorts(master, map[string]string{"postscreen_upstream_proxy_protocol": "haproxy"}, true); !maps.Equal(got, want) {
		t.Errorf("Postfix: %v", got)
	}
}
