package program

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"roster/integration/rig/await"
)

// Phones is a push service for JMAP. It records the pushes of each user.
type Phones struct {
	// Authority is a file with the certificate that Stalwart must trust.
	Authority string
	url       string

	mu sync.Mutex
	// codes has the verification code of each user. pushes has the address of each push's sender.
	codes  map[string]string
	pushes map[string][]string
}

// NewPhones listens at an address, which name must resolve to. Stalwart refuses a URL with a private address.
func NewPhones(t testing.TB, name, address string) *Phones {
	t.Helper()
	p := &Phones{Authority: filepath.Join(t.TempDir(), "phones.crt"), codes: map[string]string{}, pushes: map[string][]string{}}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{name}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour)}
	template.Subject.CommonName = name
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	ln, err2 := tls.Listen("tcp", net.JoinHostPort(address, "0"), &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}})
	if err := errors.Join(err, err2, os.WriteFile(p.Authority, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o644)); err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(ln.Addr().String())
	p.url = "https://" + net.JoinHostPort(name, port) + "/"
	server := &http.Server{Handler: http.HandlerFunc(p.receive)}
	go server.Serve(ln) //nolint:errcheck // it ends with Close
	t.Cleanup(func() { _ = server.Close() })
	return p
}

func (p *Phones) receive(w http.ResponseWriter, r *http.Request) {
	var push struct{ VerificationCode string }
	_ = json.NewDecoder(r.Body).Decode(&push) // anything else counts as a push
	user := r.URL.Path[1:]
	from, _, _ := net.SplitHostPort(r.RemoteAddr)
	p.mu.Lock()
	defer p.mu.Unlock()
	if push.VerificationCode != "" {
		p.codes[user] = push.VerificationCode
	} else {
		p.pushes[user] = append(p.pushes[user], from)
	}
	w.WriteHeader(http.StatusCreated)
}

// Subscribe creates and verifies a subscription for new mail, through the JMAP listener at base.
func (p *Phones) Subscribe(base, user, password string) error {
	as := Settings{Base: base, Password: password}
	made, err := as.callAs(user, "PushSubscription/set", Object{"create": Object{"n": Object{"deviceClientId": "phone", "url": p.url + user, "types": []string{"Email"}}}})
	created, _ := made.Created["n"].(Object)
	id, _ := created["id"].(string)
	if err != nil || id == "" {
		return errors.Join(fmt.Errorf("subscribe %s: %v", user, made.NotCreated), err)
	}
	code := ""
	err = await.Holds(startWithin, 20*time.Millisecond, func() error {
		p.mu.Lock()
		defer p.mu.Unlock()
		if code = p.codes[user]; code == "" {
			return fmt.Errorf("%s got no verification code", user)
		}
		return nil
	})
	if err == nil {
		_, err = as.callAs(user, "PushSubscription/set", Object{"update": Object{id: Object{"verificationCode": code}}})
	}
	return err
}

// After calls change for each user, and returns the senders of the user's pushes, sorted. It waits
// until each user has one and no more arrive, or for within.
func (p *Phones) After(within time.Duration, users []string, change func(user string) error) (map[string][]string, error) {
	const quiet = 3 * time.Second // Stalwart sends at most one push a second for a subscription
	p.mu.Lock()
	clear(p.pushes)
	p.mu.Unlock()
	for _, user := range users {
		if err := change(user); err != nil {
			return nil, err
		}
	}
	got := map[string][]string{}
	read := func() error {
		p.mu.Lock()
		defer p.mu.Unlock()
		for user, senders := range p.pushes {
			got[user] = slices.Sorted(slices.Values(senders))
		}
		if len(got) < len(users) {
			return errors.New("a user has no push")
		}
		return nil
	}
	_ = await.Holds(within, 20*time.Millisecond, read) // the caller judges the result
	time.Sleep(quiet)                                  // a further push would arrive in this time
	_ = read()
	return got, nil
}
