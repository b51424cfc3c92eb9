// Package balancer answers the health checks of load balancers on one port: HAProxy's
// agent-check, and GET /ready/SERVICE. It owns the two wire formats and the limits of the
// port. It must not know why a service is ready. Begin reading at Serve.
package balancer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pires/go-proxyproto"

	"roster/proto/pause"
)

// Limits of the port.
const (
	maxConnections = 256
	maxRequest     = 8 << 10
	requestWithin  = 2 * time.Second
)

// State says whether a service gets new clients.
type State uint8

// States.
const (
	// Unknown means that the node has no such service.
	Unknown State = iota
	// Down means that the service is not served.
	Down
	// Drain means that the service gets no new clients, and that open sessions continue.
	Drain
	// Ready means that the service gets new clients.
	Ready
)

// Answer is the state of a service. Weight is its share of new clients, from 1 to 100.
type Answer struct {
	State  State
	Weight uint32
}

// Network parses an address, or a network such as 10.0.0.0/24.
func Network(text string) (netip.Prefix, error) {
	if ip, err := netip.ParseAddr(text); err == nil {
		return ip.Unmap().Prefix(ip.Unmap().BitLen())
	}
	return netip.ParsePrefix(text)
}

// Serve answers connections from the networks that are allowed at that time, until ctx ends, and closes l.
// It closes other connections without a byte.
func Serve(ctx context.Context, l net.Listener, allowed func() []netip.Prefix, ask func(service string) Answer) {
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	var answering sync.WaitGroup
	defer answering.Wait()
	slots := make(chan struct{}, maxConnections)
	for {
		conn, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // for example, too many open files
			pause.For(ctx, 100*time.Millisecond)
			continue
		}
		from, _ := netip.ParseAddrPort(conn.RemoteAddr().String()) // an invalid address is in no network
		if !slices.ContainsFunc(allowed(), func(p netip.Prefix) bool { return p.Contains(from.Addr().Unmap().WithZone("")) }) {
			_ = conn.Close()
			continue
		}
		slots <- struct{}{}
		answering.Go(func() {
			_ = conn.SetDeadline(time.Now().Add(requestWithin))
			_, _ = io.WriteString(conn, reply(conn, ask)) // the balancer asks again
			_ = conn.Close()
			<-slots
		})
	}
}

// reply reads one request, and returns the answer. It is empty if there is no request.
func reply(from io.Reader, ask func(string) Answer) string {
	in := bufio.NewReader(io.LimitReader(from, maxRequest))
	// AWS sends the header with its checks too. The address in it is never trusted.
	if _, err := proxyproto.Read(in); err != nil && !errors.Is(err, proxyproto.ErrNoProxyProtocol) {
		return ""
	}
	line, err := in.ReadString('\n')
	switch words := strings.Fields(line); {
	case len(words) == 1: // also without the end of the line, when the time is over
		return agentCheck(ask(words[0]))
	case len(words) == 2 && words[1] == "weight":
		return weightCheck(ask(words[0]))
	case err != nil:
		return ""
	}
	request, err := http.ReadRequest(bufio.NewReader(io.MultiReader(strings.NewReader(line), in)))
	if err != nil {
		return httpAnswer("", http.StatusBadRequest, "send GET /ready/SERVICE, or one line with the name of a service")
	}
	service, named := strings.CutPrefix(request.URL.Path, "/ready/")
	switch state := ask(service).State; {
	case !named || state == Unknown:
		return httpAnswer(request.Method, http.StatusNotFound, "the path must be /ready/SERVICE, with a service of this node")
	case state == Ready:
		return httpAnswer(request.Method, http.StatusOK, "ready")
	}
	return httpAnswer(request.Method, http.StatusServiceUnavailable, "not ready")
}

// agentCheck returns an answer for HAProxy. It keeps `up` or `down` apart from `ready` or
// `drain`, and changes each only when an answer names it.
func agentCheck(a Answer) string {
	switch a.State {
	case Ready:
		return fmt.Sprintf("up ready %d%%\n", a.Weight)
	case Drain:
		return "up drain\n"
	case Down:
		return "down #not served now\n"
	}
	return "down #this node has no such service\n"
}

// weightCheck is like agentCheck, but drains with the weight 0. The words `ready` and `drain` would each cancel an
// operator's `disable server`.
func weightCheck(a Answer) string {
	switch a.State {
	case Ready:
		return fmt.Sprintf("up %d%%\n", a.Weight)
	case Drain:
		return "up 0%\n"
	}
	return agentCheck(a)
}

func httpAnswer(method string, status int, text string) string {
	head := fmt.Sprintf("HTTP/1.1 %d %s\r\nContent-Type: text/plain\r\nContent-Length: %d\r\nCache-Control: no-store\r\nConnection: close\r\n\r\n",
		status, http.StatusText(status), len(text)+1)
	if method == http.MethodHead {
		return head
	}
	return head + text + "\n"
}
