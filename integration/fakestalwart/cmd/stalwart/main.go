// Command stalwart is a Stalwart for tests, called like the real one:
//
//	stalwart --config FILE
//
// FAKE_STORE names the folder that all processes of a cluster share. The comment of
// fakestalwart.Store says what is in it, and which file makes it unreachable.
//
// FAKE_ADDRESS, if set, replaces [::] and 0.0.0.0 in listeners, so that several
// nodes can run on one host.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"

	"roster/integration/fakestalwart"
)

func main() {
	config := flag.String("config", "", "config `file`")
	version := flag.Bool("version", false, "print the version")
	flag.Parse()
	if *version {
		fmt.Println("0.16.18")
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

func run(config string) error {
	if os.Getenv("FAKE_STORE") == "" {
		return errors.New("FAKE_STORE is not set; fix: name a folder that all processes of the cluster share")
	}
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
	<-end
	process.Stop()
	return nil
}

func listen(address string, share bool) (net.Listener, error) {
	var control net.ListenConfig
	if share {
		control.Control = func(_, _ string, c syscall.RawConn) error {
			var option error
			err := c.Control(func(fd uintptr) { option = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_REUSEPORT, 1) })
			return errors.Join(err, option)
		}
	}
	return control.Listen(context.Background(), "tcp", fakestalwart.ReplaceUnspecified(address, os.Getenv("FAKE_ADDRESS")))
}
