package dev

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"roster/proto/atomicfile"
	"roster/proto/hostport"
)

// Each running `roster dev` has a control socket, and beside it a file that describes the
// cluster. So kill and revive choose a cluster without a request to any other.

// registration is the content of that file.
type registration struct {
	// Network names the network namespace. Each one has its own loopback addresses, but
	// several may share the folder.
	Network   string   `json:"network"`
	ClusterID string   `json:"cluster_id"`
	Members   []string `json:"members"`
}

// describedIn is the end of the file's name, after the name of the socket.
const describedIn = ".json"

// socketDir returns the folder with the sockets of this user's running clusters.
func socketDir() string {
	return filepath.Join(os.TempDir(), fmt.Sprintf("roster-dev-%d", os.Getuid()))
}

func ownNetwork() string {
	name, _ := os.Readlink("/proc/self/ns/net") // other systems have one network
	return name
}

// register opens a control socket and writes its file. It tries again if another cluster
// removed the folder at the same time.
func register(dir string, own registration) (net.Listener, error) {
	text, err := json.Marshal(own)
	if err != nil {
		return nil, err
	}
	// Process ids are not unique if containers share the folder.
	socket := filepath.Join(dir, rand.Text()[:8]+".sock")
	for try := 1; ; try++ {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return nil, fmt.Errorf("make the folder of control sockets: %w", err)
		}
		listener, err := net.Listen("unix", socket)
		switch {
		case err == nil:
			if err := atomicfile.Write(socket+describedIn, text, 0o600); err != nil {
				return nil, errors.Join(fmt.Errorf("describe this cluster for kill and revive: %w", err), listener.Close())
			}
			return listener, nil
		case try == 3 || !errors.Is(err, fs.ErrNotExist):
			return nil, fmt.Errorf("listen for kill and revive: %w", err)
		}
	}
}

// unregister removes the files of a cluster. Files that stay do no harm.
func unregister(socket string) {
	_ = os.Remove(socket + describedIn)
	_ = os.Remove(socket)
}

// registered returns the clusters that run in this network, by their sockets.
func registered(dir string) map[string]registration {
	running := map[string]registration{}
	files, _ := os.ReadDir(dir) // without the folder, no cluster runs
	for _, file := range files {
		socket, ok := strings.CutSuffix(filepath.Join(dir, file.Name()), describedIn)
		if !ok {
			continue
		}
		var r registration
		text, err := os.ReadFile(socket + describedIn)
		if err != nil || json.Unmarshal(text, &r) != nil || r.Network != ownNetwork() {
			continue
		}
		// The kernel answers this, even if the process is suspended.
		conn, err := net.Dial("unix", socket)
		if errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, fs.ErrNotExist) {
			unregister(socket) // its process has ended
			continue
		}
		if err == nil {
			_ = conn.Close() // nothing was sent
		}
		running[socket] = r
	}
	return running
}

// has reports whether one of the cluster's members is at an address.
func (r registration) has(address string) bool {
	_, port, _ := net.SplitHostPort(address)
	return hostport.IsLoopback(address) && slices.Contains(r.Members, net.JoinHostPort("127.0.0.1", port))
}

func (r registration) hasAll(addresses []string) bool {
	return !slices.ContainsFunc(addresses, func(a string) bool { return !r.has(a) })
}

var (
	// ErrNoCluster means that this user has no running `roster dev`.
	ErrNoCluster = errors.New("no `roster dev` of this user runs here: start one in another shell")

	errOther   = errors.New("no `roster dev` that runs here has")
	errSeveral = errors.New("more than one `roster dev` has")
)

// choose returns the socket of the only cluster that the members and the cluster id fit.
// Two clusters can have the same address, since a killed member frees its port. So a
// cluster that has all of the members comes before those that have some.
func choose(running map[string]registration, members []string, clusterID string) (socket string, err error) {
	var some, all []string
	for socket, r := range running {
		if clusterID != "" && clusterID != r.ClusterID || !slices.ContainsFunc(members, r.has) {
			continue
		}
		some = append(some, socket)
		if r.hasAll(members) {
			all = append(all, socket)
		}
	}
	switch {
	case len(running) == 0:
		return "", ErrNoCluster
	case len(all) == 1:
		return all[0], nil
	case len(some) == 1:
		return some[0], nil
	case len(some) == 0:
		err = errOther
	default:
		err = errSeveral
	}
	asked := "the members " + strings.Join(members, ", ")
	if clusterID != "" {
		asked += " and the cluster id " + clusterID
	}
	return "", fmt.Errorf("%w %s\n  fix: paste the line \"export ROSTER_MEMBERS=…\" that the right one printed, and try again", err, asked)
}
