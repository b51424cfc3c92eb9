package session

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

const mostRedirects = 5

// web makes HTTP requests. All go to the endpoint itself: of a URL that the server names, only the
// path and the query count. So neither the password nor the test can go to another host.
type web struct {
	client    *Client
	ctx       context.Context
	transport *http.Transport
}

// page is a successful response, and the path that gave it.
type page struct {
	at   *url.URL
	body []byte
}

// noSuchPage is a refusal of a path or a method. Another path may work.
type noSuchPage string

func (e noSuchPage) Error() string { return string(e) }

func isNoSuchPage(err error) bool {
	_, is := errors.AsType[noSuchPage](err)
	return is
}

// openWeb connects at once, so that the first request is only the login.
func (c *Client) openWeb(ctx context.Context, login func(*web) error) (*web, error) {
	first, err := c.connect(ctx)
	if err != nil {
		return nil, err
	}
	unused := make(chan net.Conn, 1)
	unused <- first
	close(unused)
	w := &web{client: c, ctx: ctx, transport: &http.Transport{DisableCompression: true}}
	w.transport.DialContext = func(context.Context, string, string) (net.Conn, error) {
		if conn, there := <-unused; there {
			return conn, nil
		}
		conn, err := c.connect(ctx)
		if err != nil {
			return nil, err
		}
		return conn, nil
	}
	if err := c.Attempt(func() error { return at(stepLogin, login(w)) }); err != nil {
		_ = first.Close()
		w.Close()
		return nil, err
	}
	return w, nil
}

func (w *web) Close() { w.transport.CloseIdleConnections() }

// do makes a request, and follows redirects.
func (w *web) do(method string, to *url.URL, header http.Header, body []byte) (page, error) {
	for range mostRedirects {
		response, content, err := w.exchange(method, to, header, body)
		if errors.Is(err, context.DeadlineExceeded) {
			err = silentFor(w.client.Patience)
		}
		if err != nil {
			return page{}, err
		}
		next, err := response.Location()
		if err != nil || response.StatusCode/100 != 3 {
			return page{at: to, body: content}, refusedHTTP(response)
		}
		if changes := method == http.MethodPut || method == http.MethodDelete; changes {
			return page{}, refusedHTTP(response) // the other path may be a user's file
		}
		to = next
	}
	return page{}, &Error{Obstacle: unsupported, Answer: "the server only redirects to " + to.Redacted()}
}

func (w *web) exchange(method string, to *url.URL, header http.Header, body []byte) (*http.Response, []byte, error) {
	ctx, cancel := context.WithTimeout(w.ctx, w.client.Patience)
	defer cancel()
	host := net.JoinHostPort(w.client.ServerName, fmt.Sprint(w.client.Endpoint.GetPort()))
	// The scheme is always http, because connect adds TLS.
	own := url.URL{Scheme: "http", Host: strings.TrimSuffix(host, ":443"), Path: to.Path, RawPath: to.RawPath, RawQuery: to.RawQuery}
	request, err := http.NewRequestWithContext(ctx, method, own.String(), bytes.NewReader(body))
	if err != nil {
		return nil, nil, err
	}
	maps.Copy(request.Header, header)
	request.Header.Set("User-Agent", "roster-verify")
	request.Header["Idempotency-Key"] = nil // net/http then repeats it if an idle connection has ended
	request.SetBasicAuth(w.client.Login, w.client.Password)
	response, err := w.transport.RoundTrip(request)
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = response.Body.Close() }()
	content, err := io.ReadAll(response.Body)
	if bytes.Contains(content, []byte("urn:ietf:params:jmap:error:limit")) && response.StatusCode == http.StatusBadRequest {
		return nil, nil, &Error{Obstacle: callerRefused, Answer: string(content)}
	}
	return response, content, err
}

// refusedHTTP returns the meaning of a status, or nil for a success.
func refusedHTTP(response *http.Response) error {
	answer := fmt.Sprintf("%s for %s %s", response.Status, response.Request.Method, response.Request.URL.Path)
	switch response.StatusCode {
	case http.StatusUnauthorized:
		offer := strings.ToLower(strings.Join(response.Header.Values("WWW-Authenticate"), " "))
		if offer != "" && !strings.Contains(offer, "basic") && !strings.Contains(offer, "bearer") {
			return &Error{Obstacle: unsupported, Answer: "the server offers no Basic login"}
		}
		return &Error{Cause: WrongPassword, Answer: answer}
	case http.StatusTooManyRequests:
		return &Error{Obstacle: callerRefused, Answer: answer}
	case http.StatusNotFound, http.StatusMethodNotAllowed:
		return noSuchPage(answer)
	}
	if response.StatusCode/100 != 2 {
		return errors.New(answer)
	}
	return nil
}

// atFirstPath calls try for each path that is not empty, until the server has one.
func atFirstPath(try func(*url.URL) error, paths ...string) (first error) {
	for _, path := range slices.DeleteFunc(paths, func(path string) bool { return path == "" }) {
		err := try(&url.URL{Path: path})
		if !isNoSuchPage(err) {
			return err
		}
		if first == nil {
			first = err
		}
	}
	return first
}

func contentType(name string) http.Header { return http.Header{"Content-Type": {name}} }
