package netns

import (
	"fmt"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Link joins the bridge of a distant site to the hub. Not every kernel has netem, so the test's own
// process delays the frames.
type Link struct {
	network      *Network
	bridge, near string
}

// Site moves hosts to a bridge of their own, which is a round trip away from the hub.
func (n *Network) Site(roundTrip time.Duration, hosts ...*Host) *Link {
	n.t.Helper()
	n.sites++
	l := &Link{n, fmt.Sprint("site", n.sites), fmt.Sprint("near", n.sites)}
	n.run("ip", "link", "add", l.bridge, "up", "type", "bridge")
	near, far := n.tap(l.near, "hub"), n.tap(fmt.Sprint("far", n.sites), l.bridge)
	var copies sync.WaitGroup
	copies.Go(func() { delay(near, far, roundTrip/2) })
	copies.Go(func() { delay(far, near, roundTrip/2) })
	n.t.Cleanup(func() {
		_, _ = near.Close(), far.Close()
		copies.Wait()
	})
	for _, h := range hosts {
		n.run("ip", "link", "set", h.link, "master", l.bridge)
	}
	return l
}

// Cut drops all packets between the site and the other hosts. fix undoes it.
func (l *Link) Cut() (fix func()) {
	l.network.t.Helper()
	l.network.run("ip", "link", "set", l.near, "nomaster")
	return func() { l.network.run("ip", "link", "set", l.near, "master", "hub") }
}

// tap adds a port to a bridge. Each read or write of the file is one frame.
func (n *Network) tap(name, bridge string) *os.File {
	n.t.Helper()
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		n.t.Skipf("this kernel has no TAP devices: %v", err)
	}
	request, err := unix.NewIfreq(name)
	if err == nil {
		request.SetUint16(unix.IFF_TAP | unix.IFF_NO_PI)
		err = unix.IoctlIfreq(fd, unix.TUNSETIFF, request)
	}
	if err != nil {
		n.t.Fatalf("make the device %s: %v", name, err)
	}
	n.run("ip", "link", "set", name, "master", bridge, "up")
	return os.NewFile(uintptr(fd), name)
}

// delay passes each frame on after a time, until from is closed.
func delay(from, to *os.File, by time.Duration) {
	type frame struct {
		data []byte
		due  time.Time
	}
	frames := make(chan frame, 4096)
	go func() {
		defer close(frames)
		for {
			data := make([]byte, 2048) // more than the MTU
			size, err := from.Read(data)
			if err != nil {
				return
			}
			frames <- frame{data[:size], time.Now().Add(by)}
		}
	}()
	for f := range frames {
		time.Sleep(time.Until(f.due)) // the length of the link
		_, _ = to.Write(f.data)       // a network may lose a frame
	}
}
