package fakestalwart

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"net/netip"
	"os"
	"time"
)

// readFile reads the config file. Its format shows the version.
func (p *Process) readFile() error {
	text, err := os.ReadFile(p.Config)
	if err != nil {
		return fmt.Errorf("Could not read configuration file %q: %w", p.Config, err) //nolint:staticcheck // as Stalwart writes it
	}
	if bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) {
		p.v16, p.node = true, p.Env("STALWART_HOSTNAME")
		if p.node == "" { // as the real program does
			if p.node, err = os.Hostname(); err != nil {
				return err
			}
		}
		return json.Unmarshal(text, &object{})
	}
	if p.file, err = readSettings(p.Config); err != nil {
		return err
	}
	if p.node = expand(p.file["cluster.node-id"], p.Env); p.node == "" {
		p.node = "1"
	}
	return nil
}

// addDefaults writes to the database what Stalwart's first start writes. In 0.16, a
// start in recovery mode does not write it.
func (p *Process) addDefaults() error {
	if p.v16 {
		if err := p.takeLease(); err != nil || p.Env("STALWART_RECOVERY_MODE") == "1" {
			return err
		}
		if err := p.addRoles(); err != nil {
			return err
		}
		return edit(p.Store, "objects", (*objects).addDefaults)
	}
	return edit(p.Store, "settings", func(s *settings) {
		if _, ok := (*s)["version.spam-filter"]; ok {
			return
		}
		if *s == nil {
			*s = settings{}
		}
		maps.Copy(*s, defaults)
	})
}

func (p *Process) readConfig() (*config, problems, error) {
	if p.v16 {
		o, err := load[objects](p.Store, "objects")
		if err != nil {
			return nil, nil, err
		}
		c, problems := o.config(p.Env("STALWART_ROLE"), p.Env)
		return c, problems, nil
	}
	database, err := load[settings](p.Store, "settings")
	if err != nil {
		return nil, nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	c, problems := p.file.config(database, p.Env)
	return c, problems, nil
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
	var err error
	if p.v16 {
		err = edit(p.Store, "objects", func(o *objects) { o.create("x:BlockedIp", object{"address": address.String()}) })
	} else {
		err = edit(p.Store, "settings", func(s *settings) { (*s)["server.blocked-ip."+address.String()] = "" })
	}
	if err != nil {
		p.log("ERROR", "Store error (store.postgresql-error)", "reason", err)
	}
	p.reloadBlocked()
	p.Store.publish("blocked")
}

// certificate returns the configured certificate. If the process cannot read it,
// certificate makes a new one.
func (p *Process) certificate(c *config) (*tls.Config, error) {
	cert, err := tls.X509KeyPair([]byte(c.cert), []byte(c.key))
	if err != nil {
		if c.cert != "" || c.key != "" {
			p.log("ERROR", "Configuration error (config.build-error)", "key", "certificate.default", "reason", err)
		}
		if cert, err = selfSigned(c.hostname); err != nil {
			return nil, err
		}
	}
	return &tls.Config{Certificates: []tls.Certificate{cert}}, nil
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
