package program

import (
	"errors"
	"fmt"
	"net"
	"strconv"
)

// Config returns the config file, which is the same for all nodes. The fake also accepts it without stores.
func (s Stores) Config() string {
	return fmt.Sprintf(`{"@type":"PostgreSql","host":%q,"port":%d,"database":%q,"authUsername":"postgres","authSecret":{"@type":"None"}}`,
		s.Host, s.PostgreSQL, s.Database)
}

// AddListeners creates the listeners of an operator at an address, which may be "::". They are IMAP 143 and
// 993, SMTP 25 and 587, JMAP 8080 and WebDAV 8081. Rules keep JMAP and WebDAV to their own ports.
func (p Program) AddListeners(now Settings, address string) (err error) {
	for _, l := range []struct {
		name, protocol string
		port           int
	}{{"imap", "imap", 143}, {"imaps", "imap", 993}, {"smtp", "smtp", 25}, {"submission", "smtp", 587}, {"jmap", "http", 8080}, {"dav", "http", 8081}} {
		_, refused := now.Create("x:NetworkListener", Object{"name": l.name, "protocol": l.protocol, "useTls": true,
			p.Name("NetworkListener.implicitTls"): l.port == 993, "bind": Object{net.JoinHostPort(address, strconv.Itoa(l.port)): true}})
		err = errors.Join(err, refused)
	}
	refuse := func(listener, path string) Object {
		return Object{"if": fmt.Sprintf("listener == '%s' && starts_with(path, '%s')", listener, path), "then": "404"}
	}
	rules := Object{"match": Object{"0": refuse("jmap", "/dav"), "1": refuse("dav", "/jmap")}, "else": "200"}
	return errors.Join(err, now.Update("x:Http", "singleton", Object{"allowedEndpoints": rules}))
}

// AddUsers creates the default domain example.test, and accounts in it with the password of admin.
func (s Settings) AddUsers(names ...string) error {
	domain, err := s.Create("x:Domain", Object{"name": "example.test"})
	for _, name := range names {
		_, refused := s.Create("x:Account", Object{"@type": "User", "name": name, "domainId": domain,
			"credentials": Object{"0": Object{"@type": "Password", "secret": CheapHash(s.Password)}}})
		err = errors.Join(err, refused)
	}
	return errors.Join(err, s.Update("x:SystemSettings", "singleton", Object{"defaultHostname": "mail-1.example.test", "defaultDomainId": domain}))
}
