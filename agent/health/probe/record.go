package probe

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"roster/internal/mail/mailclient"
	v1 "roster/proto/roster/v1"
)

// memory is what a Prober has learned.
type memory struct {
	mu      sync.Mutex
	records map[string]endpointRecord
	// fromLoopback has the addresses that are dialled from the loopback address.
	fromLoopback map[string]bool
	// told has the addresses whose server has begun a greeting, and lets a check wait for its end.
	told sync.Map
}

func (p *Prober) memory() *memory {
	if p.shared != nil {
		return p.shared
	}
	return &p.own
}

// endpointRecord is a Prober's knowledge about one endpoint.
type endpointRecord struct {
	// right means that the endpoint has answered as configured. So a later
	// failure is not caused by the settings.
	right bool
	// wrong is the error of a wrong setting, or nil. Checks return it without
	// connecting until the backoff ends.
	wrong   error
	until   time.Time
	backoff time.Duration
}

func key(e *v1.Endpoint) string {
	return fmt.Sprint(e.GetService(), " ", address(e), " ", e.GetTls(), " ", e.GetProxyProtocol())
}

// backoffError returns the error of a wrong setting if it is too early to connect
// again.
func (p *Prober) backoffError(e *v1.Endpoint) error {
	m := p.memory()
	m.mu.Lock()
	defer m.mu.Unlock()
	if l := m.records[key(e)]; time.Now().Before(l.until) {
		return l.wrong
	}
	return nil
}

// EndBackoff lets the next check of an endpoint connect, although a wrong setting was found there.
func (p *Prober) EndBackoff(e *v1.Endpoint) {
	m := p.memory()
	m.mu.Lock()
	defer m.mu.Unlock()
	record := m.records[key(e)]
	record.until = time.Time{}
	m.put(e, record)
}

// answeredAsConfigured reports whether the endpoint has answered as configured.
func (p *Prober) answeredAsConfigured(e *v1.Endpoint) bool {
	m := p.memory()
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.records[key(e)].right
}

// answered records that the endpoint has answered as configured.
func (p *Prober) answered(e *v1.Endpoint) {
	m := p.memory()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.put(e, endpointRecord{right: true})
}

// failed returns err with the service and address added. It also records a
// wrong setting.
func (p *Prober) failed(ctx context.Context, e *v1.Endpoint, err error) error {
	if ctx.Err() != nil && !errors.Is(err, ErrUnknown) && !errors.Is(err, ErrTimeout) {
		err = fmt.Errorf("%w (%w)", ErrTimeout, context.Cause(ctx))
	}
	err = classify(err)
	if errors.Is(err, ErrClosed) && e.GetProxyProtocol() > 0 && !p.answeredAsConfigured(e) {
		// A broken Postfix closes connections at once too, and has no list of trusted proxies.
		switch {
		case !p.closesAtOnce(ctx, e):
			err = fmt.Errorf("%w; it may not expect the PROXY protocol", err)
		case mailclient.IsSMTP(e.GetService()):
			err = fmt.Errorf("%w; it is broken, or does not trust a PROXY header from this host", err)
		default:
			err = ErrDistrusted
		}
	}
	err = fmt.Errorf("probe %s at %s: %w", e.GetService(), address(e), err)
	if errors.Is(err, ErrSetting) {
		shortest, longest := FirstBackoff, MaxBackoff
		if errors.Is(err, errNeither) {
			shortest, longest = banRiskBackoff, 24*time.Hour
		}
		m := p.memory()
		m.mu.Lock()
		defer m.mu.Unlock()
		backoff := min(max(2*m.records[key(e)].backoff, shortest), longest)
		m.put(e, endpointRecord{wrong: err, until: time.Now().Add(backoff), backoff: backoff})
	}
	return err
}

// switchSource makes the next connections to an endpoint come from the loopback address, or
// from the usual one again.
func (p *Prober) switchSource(e *v1.Endpoint) {
	m := p.memory()
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.fromLoopback == nil {
		m.fromLoopback = make(map[string]bool)
	}
	m.fromLoopback[address(e)] = !m.fromLoopback[address(e)]
}

// source returns the address from which an endpoint is dialled. Nil lets the kernel choose.
func (p *Prober) source(e *v1.Endpoint) net.Addr {
	m := p.memory()
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case !m.fromLoopback[address(e)]:
		return nil
	case strings.Contains(e.GetHost(), ":"):
		return &net.TCPAddr{IP: net.IPv6loopback}
	}
	return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}
}

func (m *memory) put(e *v1.Endpoint, l endpointRecord) {
	if m.records == nil {
		m.records = make(map[string]endpointRecord)
	}
	m.records[key(e)] = l
}
