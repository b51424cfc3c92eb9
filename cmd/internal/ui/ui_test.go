package ui

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"roster/integration/rig/await"
)

func TestMain(m *testing.M) { await.NoLeaks(m) }

// noMember is a cluster that never answers.
type noMember struct{ grpc.ClientConnInterface }

func start(t *testing.T, idle time.Duration, change ...func(*Proxy)) (p *Proxy, ended <-chan error) {
	t.Helper()
	p, err := New(noMember{})
	if err != nil {
		t.Fatal(err)
	}
	for _, apply := range change {
		apply(p)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		done <- p.Run(ctx, idle)
	}()
	t.Cleanup(func() {
		cancel()
		<-stopped
		http.DefaultClient.CloseIdleConnections()
	})
	return p, done
}

// get returns the code, the cookies and the text of an answer. Headers are pairs of name
// and value; the name Host sets the host.
func get(t *testing.T, url string, headers ...string) (int, []*http.Cookie, string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	if host := r.Header.Get("Host"); host != "" {
		r.Host = host
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = answer.Body.Close() }()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer.StatusCode, answer.Cookies(), string(text)
}

func TestOnlyTheBrowserThatOpenedTheLinkAndOnlyThisPageMayUseTheProxy(t *testing.T) {
	p, _ := start(t, 0)
	link := p.URL()
	if code, _, text := get(t, p.origin()+"/"); code != http.StatusForbidden {
		t.Errorf("without the link: %d %s", code, text)
	}
	if code, cookies, _ := get(t, p.origin()+"/enter/wrong"); code != http.StatusForbidden || len(cookies) > 0 {
		t.Errorf("with a wrong secret: %d", code)
	}
	code, cookies, _ := get(t, link)
	if code != http.StatusOK || len(cookies) != 1 || !cookies[0].HttpOnly || cookies[0].SameSite != http.SameSiteStrictMode {
		t.Fatalf("with the link: %d, cookies %v", code, cookies)
	}
	if code, cookies, _ := get(t, link); code != http.StatusForbidden || len(cookies) > 0 {
		t.Errorf("with the link, in a second browser: %d", code)
	}
	cookie := cookies[0].Name + "=" + cookies[0].Value
	for name, c := range map[string]struct {
		headers []string
		code    int
	}{
		"this page":                         {[]string{"Origin", p.origin(), "Sec-Fetch-Site", "same-origin"}, http.StatusOK},
		"the address bar":                   {[]string{"Sec-Fetch-Site", "none"}, http.StatusOK},
		"another website":                   {[]string{"Origin", "https://example.org"}, http.StatusForbidden},
		"a page of another port":            {[]string{"Sec-Fetch-Site", "same-site"}, http.StatusForbidden},
		"a sandboxed page":                  {[]string{"Origin", "null"}, http.StatusForbidden},
		"another name for the same address": {[]string{"Host", strings.Replace(p.listener.Addr().String(), "127.0.0.1", "example.org", 1)}, http.StatusForbidden},
	} {
		if code, _, text := get(t, p.origin()+"/", append(c.headers, "Cookie", cookie)...); code != c.code {
			t.Errorf("%s: %d %s, want %d", name, code, text, c.code)
		}
	}
}

func TestTheProxyEndsWhenNoPageIsOpen(t *testing.T) {
	t.Parallel()
	_, ended := start(t, 50*time.Millisecond)
	if err := <-ended; !errors.Is(err, ErrIdle) {
		t.Errorf("ended with %v", err)
	}
}
