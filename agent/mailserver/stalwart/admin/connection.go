package admin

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

	"roster/agent/daemon/sockets"
)

// send sends a request. If Stalwart trusts this host as a proxy, it closes connections that
// do not begin with a PROXY header. Then send repeats the request with one, and remembers that.
func (c Client) send(request func() (*http.Request, error)) (got *http.Response, err error) {
	first := c.proxied.Load()
	for _, proxied := range []bool{first, !first} {
		var r *http.Request
		if r, err = request(); err != nil {
			return nil, err
		}
		got, err = c.client(proxied).Do(r)
		if err == nil && proxied && got.StatusCode == http.StatusBadRequest && got.ContentLength == 0 {
			_ = got.Body.Close()
			err = io.EOF // the header was read as a request
		}
		if err == nil {
			c.proxied.Store(proxied)
			return got, nil
		}
		if IsTimeout(err) || errors.Is(err, syscall.ECONNREFUSED) || r.Context().Err() != nil {
			break
		}
	}
	return nil, err
}

// IsTimeout reports whether a call has failed because Stalwart did not answer in time.
func IsTimeout(err error) bool {
	timeout, is := errors.AsType[net.Error](err)
	return is && timeout.Timeout()
}

// client returns an HTTP client for one request. It does not verify the certificate, which
// is for the mail domain and not for the address.
func (c Client) client(proxied bool) *http.Client {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		var dialer net.Dialer
		if to, err := netip.ParseAddrPort(address); err == nil && c.local.Load() {
			dialer.LocalAddr = &net.TCPAddr{IP: net.IPv6loopback}
			if to.Addr().Is4() {
				dialer.LocalAddr = &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}
			}
		}
		conn, err := dialer.DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		if sockets.NoteOwn(conn); proxied {
			loopback := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1} // Roster's login works only from there
			if _, err = proxyproto.HeaderProxyFromAddrs(1, loopback, loopback).WriteTo(conn); err != nil {
				_ = conn.Close()
			}
		}
		return conn, err
	}
	return &http.Client{
		Timeout: cmp.Or(c.within, AnswerWithin),
		Transport: &http.Transport{
			DialContext:       dial,
			TLSClientConfig:   &tls.Config{InsecureSkipVerify: true},
			DisableKeepAlives: true, // idle connections would count as sessions
		},
		// A redirect could send the password to another server.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}
