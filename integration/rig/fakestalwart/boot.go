package fakestalwart

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"math/big"
	"net"
	"net/netip"
	"os"
	"strings"
	"time"
)

// readFile reads the config file and the host name. Of 0.15, the fake has only the ports, so that file can be anything.
func (p *Process) readFile() error {
	text, err := os.ReadFile(p.Config)
	if err != nil {
		return fmt.Errorf("Could not read configuration file %q: %w", p.Config, err) //nolint:staticcheck // as Stalwart writes it
	}
	if p.node = p.Env("STALWART_HOSTNAME"); p.node == "" { // as the real program does
		if p.node, err = os.Hostname(); err != nil {
			return err
		}
	}
	if p.is015() {
		return nil
	}
	return json.Unmarshal(text, &object{})
}

// is015 reports whether the process stands for a version that has none of the management API.
func (p *Process) is015() bool { return strings.HasPrefix(p.Version, "0.15.") }

// addDefaults writes to the database what Stalwart's first start writes. A start in recovery mode does not.
func (p *Process) addDefaults() error {
	if err := p.takeLease(); err != nil || p.Env("STALWART_RECOVERY_MODE") == "1" {
		return err
	}
	if err := p.addRoles(); err != nil {
		return err
	}
	return edit(p.Store, "objects", (*objects).addDefaults)
}

func (p *Process) readConfig() (*config, problems, error) {
	o, err := load[objects](p.Store, "objects")
	if err != nil {
		return nil, nil, err
	}
	c, problems := o.config(p.Env)
	if bind := p.Env("STALWART_RECOVERY_MODE_BIND"); p.Env("STALWART_RECOVERY_MODE") == "1" && bind != "" && !p.is016 {
		c.listeners[0].bind = []string{net.JoinHostPort(bind, p.Env("STALWART_RECOVERY_MODE_PORT"))}
	}
	return c, problems, nil
}

// Reload applies all settings in this process alone, as SIGHUP does in 1.x.
func (p *Process) Reload() {
	for key, problem := range p.reload() {
		p.log("ERROR", "Configuration error (config.build-error)", "key", key, "reason", problem)
	}
}

// reload applies all settings. If one of them has an error, it applies none.
func (p *Process) reload() problems {
	p.reloads.Lock()
	defer p.reloads.Unlock()
	c, problems, err := p.readConfig()
	if err != nil {
		return map[string]string{"store": err.Error()}
	}
	if len(problems) == 0 {
		p.current.Store(c)
	}
	return problems
}

// reloadBlocked applies the list of banned addresses, and no other setting.
func (p *Process) reloadBlocked() {
	p.reloads.Lock()
	defer p.reloads.Unlock()
	if c, _, err := p.readConfig(); err == nil {
		next := *p.config()
		next.blocked = c.blocked
		p.current.Store(&next)
	}
}

// ban blocks an address on all nodes, until an operator removes the ban.
func (p *Process) ban(address netip.Addr) {
	err := edit(p.Store, "objects", func(o *objects) { o.create("x:BlockedIp", object{"address": address.String()}) })
	if err != nil {
		p.log("ERROR", "Store error (store.postgresql-error)", "reason", err)
	}
	p.reloadBlocked()
	p.Store.publish("blocked")
}

// loadCertificate uses the configured certificate from now on. If the process cannot read it,
// loadCertificate makes a new one.
func (p *Process) loadCertificate(c *config) error {
	cert, err := tls.X509KeyPair([]byte(c.cert), []byte(c.key))
	if err != nil {
		if c.cert != "" || c.key != "" {
			p.log("ERROR", "Configuration error (config.build-error)", "key", "certificate.default", "reason", err)
		}
		if cert, err = selfSigned(c.hostname); err != nil {
			return err
		}
	}
	p.tls.Store(&tls.Config{Certificates: []tls.Certificate{cert}})
	return nil
}

func selfSigned(name string) (tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), DNSNames: []string{name},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(10, 0, 0),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
}

// addRoles writes the default roles in Stalwart's steps: count, write the roles, then name them
// as the defaults. Processes that start together write them twice, or miss the defaults.
// FAKE_ROLES_PAUSE is a duration between the steps.
func (p *Process) addRoles() error {
	pause, _ := time.ParseDuration(p.Env("FAKE_ROLES_PAUSE"))
	if o, err := load[objects](p.Store, "objects"); err != nil || len(o["x:Role"]) > 0 {
		return err
	}
	var ids []string
	time.Sleep(pause)
	err := edit(p.Store, "objects", func(o *objects) {
		for _, name := range []string{"User", "Group", "Tenant Administrator", "System Administrator"} {
			ids = append(ids, o.create("x:Role", object{"description": name}))
		}
	})
	if err != nil {
		return err
	}
	time.Sleep(pause)
	return edit(p.Store, "objects", func(o *objects) {
		if len((*o)["x:Authentication"]) == 0 {
			o.update("x:Authentication", "singleton", object{"defaultUserRoleIds": map[string]any{ids[0]: true}})
		}
	})
}
