package stalwart_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/external"
	"roster/agent/daemon/sockets"
	"roster/agent/mailserver/stalwart"
	"roster/integration/rig/fakestalwart"
	"roster/integration/rig/loopback"
)

// link forwards connections to a store of the real program, unless it has a fault.
type link struct {
	mu              sync.Mutex
	refuses, silent bool
	open            []net.Conn
	// lost has the local addresses of connections to the store whose answers are dropped.
	lost []string
}

// newLink puts a link before the port, and replaces the port with the link's.
func newLink(t *testing.T, port *int) *link {
	l, err := listen(0)
	if err != nil {
		t.Fatal(err)
	}
	k, target := &link{}, loopback.Address(*port)
	*port = l.Addr().(*net.TCPAddr).Port
	t.Cleanup(func() { _ = l.Close(); k.set(true, false) })
	go func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("tcp", target)
			k.mu.Lock()
			if err != nil || k.refuses {
				_ = in.Close()
			}
			if err == nil {
				k.open = append(k.open, in, out)
				go k.forward(in, out)
				go k.forward(out, in)
			}
			k.mu.Unlock()
		}
	}()
	return k
}

func (k *link) forward(to, from net.Conn) {
	_, _ = io.Copy(writerFunc(func(p []byte) (int, error) {
		k.mu.Lock()
		silent := k.silent || slices.Contains(k.lost, from.LocalAddr().String())
		k.mu.Unlock()
		if silent {
			return len(p), nil
		}
		return to.Write(p)
	}), from)
	_ = to.Close()
}

type writerFunc func([]byte) (int, error)

func (w writerFunc) Write(p []byte) (int, error) { return w(p) }

func (k *link) set(refuses, silent bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.refuses, k.silent = refuses, silent; !silent {
		for _, c := range k.open {
			_ = c.Close()
		}
		k.open = nil
	}
}

// lose begins a fault of a store. One that takes no writes affects all tests with the real program.
func (n *node) lose(f fakestalwart.Fault) (end func()) {
	set := func(on bool) {
		switch {
		case !server.Real():
			n.must(n.fakeStore().SetFault(f, "", on))
		case f == fakestalwart.DatabaseReadOnly:
			n.must(n.stores.SetReadOnly(on))
		case f == fakestalwart.RedisFull:
			n.must(n.stores.SetRedisFull(on))
		case f == fakestalwart.RedisLost:
			n.redis.set(on, false)
		default:
			n.database.set(on && f == fakestalwart.DatabaseRefuses, on && f == fakestalwart.DatabaseSilent)
		}
	}
	set(true)
	return func() { set(false) }
}

// loseSubscriptions makes the running processes deaf.
func (n *node) loseSubscriptions() {
	if !server.Real() {
		n.fakeStore().LoseSubscriptions()
		return
	}
	subscribers, err := n.stores.Subscribers()
	n.must(err)
	n.redis.mu.Lock()
	defer n.redis.mu.Unlock()
	for _, address := range subscribers {
		n.redis.lost = append(n.redis.lost, address.String())
	}
}

func (n *node) fakeStore() *fakestalwart.Store {
	store, err := fakestalwart.OpenStore(n.store)
	if err != nil {
		n.Fatal(err)
	}
	return store
}

// ageLeases makes the leases of all node ids two hours old.
func (n *node) ageLeases() {
	var err error
	if server.Real() {
		err = n.stores.SetLeaseTimes(time.Now().Add(-2 * time.Hour))
	} else {
		err = n.fakeStore().AgeLeases(2 * time.Hour)
	}
	if err != nil {
		n.Fatal(err)
	}
}

// driverOf returns the node's own driver, or the one for a foreign process, which it starts.
func (n *node) driverOf(owner string) daemon.Driver {
	if owner == "driver" {
		return n.driver()
	}
	n.byHand("STALWART_HOSTNAME=" + n.config.Hostname)
	n.config.Admin, n.config.ManagementPort = "boss", 0
	inner, err := external.New(n.spec)
	d, err2 := stalwart.Around(inner, n.spec, n.config, true)
	if err := errors.Join(err, err2); err != nil {
		n.Fatal(err)
	}
	n.eventually("it can be taken over", func() error {
		if o, err := d.Observe(n.Context()); !o.Adoptable {
			return fmt.Errorf("observed %+v: %w", o, err)
		}
		return d.Check(n.Context())
	})
	return d
}

func listenersAt(port int) int {
	found, _ := sockets.At(sockets.Listening, claim("jmap", port).GetEndpoints())
	return len(found)
}

func warns(o daemon.Observation, code string) bool {
	return slices.ContainsFunc(o.Notices, func(n daemon.Notice) bool { return n.GetCode() == code })
}
