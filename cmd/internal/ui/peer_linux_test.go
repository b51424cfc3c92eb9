package ui

import (
	"bufio"
	"net"
	"net/http"
	"runtime"
	"syscall"
	"testing"

	"roster/integration/rig/require"
)

// getAs opens a page from a socket of another user, and returns the answer's code.
func (p *Proxy) getAs(t *testing.T, user int, url string, cookies ...*http.Cookie) (int, []*http.Cookie) {
	t.Helper()
	runtime.LockOSThread()
	if err := syscall.Setfsuid(user); err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp4", p.listener.Addr().String())
	if err := syscall.Setfsuid(0); err != nil {
		t.Fatal(err)
	}
	runtime.UnlockOSThread()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range cookies {
		r.AddCookie(c)
	}
	if err := r.Write(conn); err != nil {
		t.Fatal(err)
	}
	answer, err := http.ReadResponse(bufio.NewReader(conn), r)
	if err != nil {
		t.Fatal(err)
	}
	_ = answer.Body.Close()
	return answer.StatusCode, answer.Cookies()
}

// Every user can read the link in the arguments of the program that opens the browser. A
// browser sends the cookie to every port of the host.
func TestAnotherUserOfTheHostCannotUseThePageEvenWithLinkAndCookie(t *testing.T) {
	require.Real(t)
	require.Root(t)
	const operator, another = 60001, 60002
	p, _ := start(t, 0, func(p *Proxy) { p.user = operator })
	if code, _ := p.getAs(t, another, p.URL()); code != http.StatusForbidden {
		t.Errorf("another user got %d with the link", code)
	}
	code, cookies := p.getAs(t, operator, p.URL())
	if code != http.StatusOK {
		t.Errorf("the operator got %d with the link", code)
	}
	if code, _ := p.getAs(t, another, p.origin()+"/", cookies...); code != http.StatusForbidden {
		t.Errorf("another user got %d with the cookie", code)
	}
	if code, _ := p.getAs(t, operator, p.origin()+"/", cookies...); code != http.StatusOK {
		t.Errorf("the operator got %d with the cookie", code)
	}
}
