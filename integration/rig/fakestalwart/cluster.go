package fakestalwart

import (
	"context"
	"io"
	"net"
	"strings"
	"sync"

	"roster/integration/rig/wire"
)

// Cluster runs processes in memory, each on a host of a network in memory. It uses no
// real sockets and only the time of package time, so it works under testing/synctest.
type Cluster struct {
	Store *Store
	// Version is that of the next processes. Empty: DefaultVersion.
	Version string
	// Net is the network. Its hosts are named by their addresses.
	Net *wire.Net
	// Log receives the logs of the processes. By default, they are dropped.
	Log io.Writer

	mu    sync.Mutex
	hosts map[string]*wire.Host
}

// clientAddress is the host that Dial calls from.
const clientAddress = "192.0.2.1"

// NewCluster makes a cluster without processes. It stores its data in dir.
func NewCluster(dir string) (*Cluster, error) {
	store, err := OpenStore(dir)
	return &Cluster{Store: store, Net: wire.New(), Log: io.Discard, hosts: map[string]*wire.Host{}}, err
}

// Host returns the host with this IP address.
func (c *Cluster) Host(address string) *wire.Host {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hosts[address] == nil {
		c.hosts[address] = c.Net.HostAt(address, net.ParseIP(address))
	}
	return c.hosts[address]
}

// Start starts a process on the host with this IP address, as `stalwart --config` does.
// The environment has entries of the form NAME=value. The caller ends the process.
func (c *Cluster) Start(address, config string, environment ...string) (*Process, error) {
	host := c.Host(address)
	return Start(Options{
		Version: c.Version, Config: config, Store: c.Store, Log: c.Log, Dial: host.Dial,
		Env: func(name string) string {
			for _, entry := range environment {
				if value, ok := strings.CutPrefix(entry, name+"="); ok {
					return value
				}
			}
			return ""
		},
		Listen: func(at string) (net.Listener, error) { return host.ListenShared(ReplaceUnspecified(at, address)) },
	})
}

// Dial connects a client to an address.
func (c *Cluster) Dial(address string) (net.Conn, error) {
	return c.Host(clientAddress).Dial(context.Background(), address)
}

// ReplaceUnspecified puts an IP address in the place of [::] or 0.0.0.0.
func ReplaceUnspecified(address, ip string) string {
	host, port, err := net.SplitHostPort(address)
	if err == nil && ip != "" && net.ParseIP(host).IsUnspecified() {
		return net.JoinHostPort(ip, port)
	}
	return address
}
