package stalwart

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"syscall"

	"github.com/pires/go-proxyproto"

	"roster/agent/daemon/procfs"
	"roster/agent/daemon/sockets"
	"roster/agent/internal/host/ownconn"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// api returns the client for the management API of a process. Each process has its own
// login, so that a password that one process refused does not affect the next one.
func (d *Driver) api(p serverProcess) api {
	d.mu.Lock()
	defer d.mu.Unlock()
	for id := range d.apis {
		if id.PID != 0 && !id.Alive() {
			delete(d.apis, id)
		}
	}
	a := d.apis[p.ID]
	if a.login == nil {
		a.login = &login{user: cmp.Or(p.Environment(loginVariable), d.config.GetAdmin()), passwordFile: d.config.GetPasswordFile()}
	}
	if !a.local.Load() {
		base, local := d.locate(p)
		a.base = base
		a.local.Store(local)
	}
	d.apis[p.ID] = a
	return a
}

// locate returns the URL of a process's management API. local is true if requests can come
// from loopback. Stalwart exempts those from its rules for paths, and from bans.
//
// If the driver did not start the process, the API is at the configured management port, at
// the ports for JMAP and WebDAV, or at 8080, the default port of a new Stalwart.
func (d *Driver) locate(p serverProcess) (base string, local bool) {
	if port := p.Environment(portVariable); port != "" {
		return "http://127.0.0.1:" + port, true
	}
	var places []*v1.Endpoint
	if d.process == nil && d.config.GetManagementPort() != 0 {
		places = append(places, &v1.Endpoint{Host: "127.0.0.1", Port: d.config.GetManagementPort()})
	} else {
		places = append(d.spec.Endpoints([]string{"jmap", "webdav"}), &v1.Endpoint{Host: "127.0.0.1", Port: 8080})
	}
	url := func(e *v1.Endpoint, host string) string {
		scheme := "http://"
		if e.GetTls() == v1.Tls_TLS_IMPLICIT {
			scheme = "https://"
		}
		return scheme + hostport.Join(host, e.GetPort())
	}
	listening, _ := sockets.At(sockets.Listening, places) // without the list, the first endpoint is used
	for _, e := range places {
		for _, s := range sockets.Among(listening, []*v1.Endpoint{e}) {
			if !sockets.Held(p.PID, []sockets.Socket{s}) {
				continue
			}
			if s.IP.IsUnspecified() {
				return url(e, "127.0.0.1"), true
			}
			return url(e, s.IP.String()), true
		}
	}
	return url(places[0], places[0].GetHost()), false
}

// apis has the client of each process.
type apis map[procfs.ID]api

// send sends a request. If Stalwart trusts this host as a proxy, it closes connections that
// do not begin with a PROXY header. Then send repeats the request with one, and remembers that.
func (a api) send(request func() (*http.Request, error)) (got *http.Response, err error) {
	first := a.proxied.Load()
	for _, proxied := range []bool{first, !first} {
		var r *http.Request
		if r, err = request(); err != nil {
			return nil, err
		}
		got, err = a.client(proxied).Do(r)
		if err == nil && proxied && got.StatusCode == http.StatusBadRequest && got.ContentLength == 0 {
			_ = got.Body.Close()
			err = io.EOF // the header was read as a request
		}
		if err == nil {
			a.proxied.Store(proxied)
			return got, nil
		}
		if isTimeout(err) || errors.Is(err, syscall.ECONNREFUSED) || r.Context().Err() != nil {
			break
		}
	}
	return nil, err
}

func isTimeout(err error) bool {
	timeout, is := errors.AsType[net.Error](err)
	return is && timeout.Timeout()
}

// client returns an HTTP client for one request. It does not verify the certificate, which
// is for the mail domain and not for the address.
func (a api) client(proxied bool) *http.Client {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		var dialer net.Dialer
		if to, err := netip.ParseAddrPort(address); err == nil && a.local.Load() {
			dialer.LocalAddr = &net.TCPAddr{IP: net.IPv6loopback}
			if to.Addr().Is4() {
				dialer.LocalAddr = &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}
			}
		}
		conn, err := dialer.DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		if ownconn.Note(conn); proxied {
			loopback := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1} // Roster's login works only from there
			if _, err = proxyproto.HeaderProxyFromAddrs(1, loopback, loopback).WriteTo(conn); err != nil {
				_ = conn.Close()
			}
		}
		return conn, err
	}
	return &http.Client{
		Timeout: answerWithin,
		Transport: &http.Transport{
			DialContext:       dial,
			TLSClientConfig:   &tls.Config{InsecureSkipVerify: true},
			DisableKeepAlives: true, // idle connections would count as sessions
		},
		// A redirect could send the password to another server.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}
