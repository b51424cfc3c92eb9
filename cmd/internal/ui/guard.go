package ui

import (
	"context"
	"crypto/subtle"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"sync"
)

// enterPath begins the path of the link that the operator opens.
const enterPath = "/enter/"

// guard accepts requests only from the browser that opened the link, and only from pages
// of this port.
func (p *Proxy) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// Another website can give its own name the address 127.0.0.1. The browser then sends
		// that name as the host.
		if r.Host != p.listener.Addr().String() {
			refuse(w, "This page has another address: "+p.origin())
			return
		}
		if !fromSameUser(r) {
			refuse(w, "Another user of this host started `roster ui`. Start your own.")
			return
		}
		if secret, ok := strings.CutPrefix(r.URL.Path, enterPath); ok && r.Method == http.MethodGet {
			p.enter(w, r, secret)
			return
		}
		if !p.fromThisPage(r) {
			refuse(w, "Another website must not use this page.")
			return
		}
		if !p.known(r) {
			refuse(w, "This browser has not opened the link that `roster ui` printed.")
			return
		}
		next.ServeHTTP(w, r)
	})
}

type openerKey struct{}

// withOpener lets fromSameUser find out once per connection who opened it.
func (p *Proxy) withOpener(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, openerKey{}, sync.OnceValue(func() bool {
		return p.user == 0 || openedBy(p.user, conn.RemoteAddr().String(), p.listener.Addr().String())
	}))
}

// fromSameUser reports whether the browser runs as the user of this process, or as root.
// Other users can read the link in the list of processes, where it is an argument of the
// program that opens the browser. They also get the cookie, if the browser opens a page
// that they serve on another port.
func fromSameUser(r *http.Request) bool {
	same, ok := r.Context().Value(openerKey{}).(func() bool)
	return ok && same()
}

// fromThisPage reports whether the browser says that a page of this port made the
// request, or the operator. A page on another port of this host gets the cookie too.
func (p *Proxy) fromThisPage(r *http.Request) bool {
	origin, site := r.Header.Get("Origin"), r.Header.Get("Sec-Fetch-Site")
	return (origin == "" || origin == p.origin()) && (site == "" || site == "none" || site == "same-origin")
}

func (p *Proxy) known(r *http.Request) bool {
	cookie, err := r.Cookie(p.cookie)
	return err == nil && equal(cookie.Value, p.session)
}

// enter exchanges the secret of the link for a cookie.
func (p *Proxy) enter(w http.ResponseWriter, r *http.Request, secret string) {
	if !p.known(r) {
		if !p.use(secret) {
			refuse(w, "This link was opened before, and works only once. If that was not you, somebody else uses the page: press Ctrl-C in the terminal. `roster ui` prints a new link.")
			return
		}
		http.SetCookie(w, &http.Cookie{Name: p.cookie, Value: p.session, Path: "/", HttpOnly: true, SameSite: http.SameSiteStrictMode})
	}
	// The browser sends a strict cookie only if a page of this port leads to the next one. A
	// redirect would not count if the link was clicked on another website.
	header := w.Header()
	header.Set("Content-Type", "text/html; charset=utf-8")
	header.Set("Content-Security-Policy", "default-src 'none'")
	header.Set("Referrer-Policy", "no-referrer")
	header.Set("Cache-Control", "no-store")
	_, _ = io.WriteString(w, `<!doctype html><title>Roster</title><meta http-equiv="refresh" content="0; url=/">`) // it fails only if the browser has gone
}

// use reports whether secret is the one in the link, and makes the link invalid.
func (p *Proxy) use(secret string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.secret == "" || !equal(secret, p.secret) {
		return false
	}
	p.secret = ""
	return true
}

func equal(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

func refuse(w http.ResponseWriter, text string) {
	http.Error(w, text, http.StatusForbidden)
}

// openedBy reports whether a program of a user, or of root, holds the other end of a
// connection to a port of this process. It is true on systems that do not tell.
func openedBy(user int, remote, port string) bool {
	connections, _ := os.ReadFile("/proc/net/tcp") // only Linux has it
	if !strings.Contains(string(connections), inTable(port)+" 00000000:0000 0A ") {
		return true // even the port itself is not in the table
	}
	throughIPv6, _ := os.ReadFile("/proc/net/tcp6") // a program can reach IPv4 addresses this way
	for row := range strings.Lines(string(connections) + string(throughIPv6)) {
		fields := strings.Fields(row)
		if len(fields) < 10 || !strings.HasSuffix(fields[1], inTable(remote)) || !strings.HasSuffix(fields[2], inTable(port)) {
			continue
		}
		owner, inode := fields[7], fields[9]
		// A connection that was closed after its request has no inode, and its owner is 0.
		return inode != "0" && (owner == "0" || owner == strconv.Itoa(user))
	}
	return false // closed
}

// inTable returns an IPv4 address and port in the form of /proc/net/tcp.
func inTable(address string) string {
	a, err := netip.ParseAddrPort(address)
	if err != nil || !a.Addr().Is4() {
		return address // not in the table
	}
	ip := a.Addr().As4()
	return fmt.Sprintf("%08X:%04X", binary.NativeEndian.Uint32(ip[:]), a.Port())
}
