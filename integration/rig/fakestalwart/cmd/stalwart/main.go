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
// The fake behaves like the version that --version prints. That is the newest one, unless FAKE_VERSION is
// set, or a line such as FAKE_VERSION=0.16.27 was appended to a copy of the program.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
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
	text := make([]byte, tail)
	if program, err := os.Open("/proc/self/exe"); err == nil { // without it, the default applies
		defer program.Close()
		_, _ = program.Seek(-tail, io.SeekEnd)
		_, _ = program.Read(text)
	}
	_, appended, _ := strings.Cut(string(text), "FAKE_VERSION=")
	return cmp.Or(strings.TrimSpace(appended), os.Getenv("FAKE_VERSION"), fakestalwart.DefaultVersion)
}

func run(config string) error {
	if os.Getenv("FAKE_STORE") == "" {
		return errors.New("FAKE_STORE is not set; fix: name a folder that all processes of the cluster share")
	}
	syscall.Umask(0) // like a database, the store is open to processes of any user
	if err := lockFiles(config); err != nil {
		return err
	}
	store, err := fakestalwart.OpenStore(os.Getenv("FAKE_STORE"))
	if err != nil {
		return err
	}
	if _, err := os.Stat(config); errors.Is(err, os.ErrNotExist) && os.Getenv("STALWART_RECOVERY_MODE") == "" {
		return fakestalwart.ServeSetup(fakestalwart.Options{Config: config, Store: store, Listen: listen, Log: os.Stderr})
	}
	go store.Follow(context.Background())
	end := make(chan os.Signal, 1)
	signal.Notify(end, syscall.SIGTERM, syscall.SIGINT)
	version, reload := ownVersion(), make(chan os.Signal, 1)
	if !strings.HasPrefix(version, "0.") { // it ends an older process
		signal.Notify(reload, syscall.SIGHUP)
	}
	process, err := fakestalwart.Start(fakestalwart.Options{
		Version: version, Config: config, Store: store, Env: os.Getenv, Listen: listen, Log: os.Stdout,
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
	for {
		select {
		case <-reload:
			process.Reload()
		case <-end:
			process.Stop()
			return nil
		}
	}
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

func listen(address string) (net.Listener, error) {
	var control net.ListenConfig
	control.SetMultipathTCP(false) // Stalwart uses plain TCP, and only such a listener can change its owner
	control.Control = func(_, _ string, c syscall.RawConn) error {
		var option error
		err := c.Control(func(fd uintptr) { option = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_REUSEPORT, 1) })
		return errors.Join(err, option)
	}
	return control.Listen(context.Background(), "tcp", fakestalwart.ReplaceUnspecified(address, os.Getenv("FAKE_ADDRESS")))
}
