// Command stalwart is a Stalwart for tests, called like the real one:
//
//	stalwart --config FILE
//
// FAKE_STORE names the folder that all processes of a cluster share. The comment of
// fakestalwart.Store says what is in it, and which file makes it unreachable.
//
// FAKE_ADDRESS, if set, replaces [::] and 0.0.0.0 in listeners, so that several
// nodes can run on one host.
//
// --version prints 0.16.18, unless FAKE_VERSION is set, or a line FAKE_VERSION=0.15.5 was
// appended to a copy of the program. The config's format decides how the fake behaves.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/signal"
	"os/user"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"roster/integration/rig/fakestalwart"
)

func main() {
	config := flag.String("config", "", "config `file`")
	version := flag.Bool("version", false, "print the version")
	flag.Parse()
	if *version {
		fmt.Println(ownVersion())
		return
	}
	if err := run(*config); err != nil {
		fmt.Fprintln(os.Stderr, err)
		if errors.Is(err, fakestalwart.ErrNodeTaken) {
			os.Exit(70)
		}
		os.Exit(1)
	}
}

func ownVersion() string {
	const tail = 64
	text, _ := os.ReadFile("/proc/self/exe") // without it, the default applies
	_, appended, _ := strings.Cut(string(text[max(0, len(text)-tail):]), "FAKE_VERSION=")
	return cmp.Or(strings.TrimSpace(appended), os.Getenv("FAKE_VERSION"), "0.16.18")
}

func run(config string) error {
	if os.Getenv("FAKE_STORE") == "" {
		return errors.New("FAKE_STORE is not set; fix: name a folder that all processes of the cluster share")
	}
	syscall.Umask(0) // like a database, the store is open to processes of any user
	store, err := fakestalwart.OpenStore(os.Getenv("FAKE_STORE"))
	if err != nil {
		return err
	}
	go store.Follow(context.Background())
	end := make(chan os.Signal, 1)
	signal.Notify(end, syscall.SIGTERM, syscall.SIGINT) // HUP ends the process, as with the real program
	process, err := fakestalwart.Start(fakestalwart.Options{
		Config: config, Store: store, Env: os.Getenv, Listen: listen, Log: os.Stdout,
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		},
	})
	if err != nil {
		return err
	}
	if err := changeUser(); err != nil {
		return fmt.Errorf("change the user: %w", err)
	}
	<-end
	process.Stop()
	return nil
}

// changeUser follows RUN_AS_USER, which needs root. The config was read before, and the listeners are open.
func changeUser() error {
	name := os.Getenv("RUN_AS_USER")
	if name == "" {
		return nil
	}
	u, err := user.Lookup(name)
	if err != nil {
		return err
	}
	uid, _ := strconv.Atoi(u.Uid) // both are numbers on Linux
	gid, _ := strconv.Atoi(u.Gid)
	return errors.Join(syscall.Setgroups([]int{gid}), syscall.Setgid(gid), syscall.Setuid(uid))
}

func listen(address string, share bool) (net.Listener, error) {
	var control net.ListenConfig
	control.SetMultipathTCP(false) // Stalwart uses plain TCP, and only such a listener can change its owner
	if share {
		control.Control = func(_, _ string, c syscall.RawConn) error {
			var option error
			err := c.Control(func(fd uintptr) { option = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_REUSEPORT, 1) })
			return errors.Join(err, option)
		}
	}
	return control.Listen(context.Background(), "tcp", fakestalwart.ReplaceUnspecified(address, os.Getenv("FAKE_ADDRESS")))
}
