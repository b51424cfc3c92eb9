package conformance

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// Environment variables of a greeter.
const (
	greeterServices = "TEST_GREETER_SERVICES"
	greeterFault    = "TEST_GREETER_FAULT"
)

// Simulated faults of a greeter.
const (
	// ExitsAtOnce makes the greeter print a message and exit with status 7.
	ExitsAtOnce = "exits at once"
	// IgnoresTERM makes the greeter ignore SIGTERM, so that only SIGKILL ends it.
	IgnoresTERM = "ignores TERM"
	// LeavesChild makes the greeter start a child process that listens on the ports and
	// outlives the greeter.
	LeavesChild = "leaves a child"
	// NeverListens makes the greeter run without opening a port.
	NeverListens = "never listens"
)

// GreeterEnv returns the environment variables that tell Greeter to serve the given
// services, and to simulate the given fault.
func GreeterEnv(services []*v1.ServiceClaim, fault string) map[string]string {
	var places []string
	for _, s := range services {
		for _, e := range s.GetEndpoints() {
			places = append(places, s.GetName()+"="+address(e))
		}
	}
	return map[string]string{greeterServices: strings.Join(places, " "), greeterFault: fault}
}

// GreeterApply returns the apply command of a greeter.
func GreeterApply() []string {
	return []string{"/bin/sh", "-c", `echo "$ROSTER_SERVICES" > /proc/$ROSTER_PID/cwd/services.$ROSTER_PID && kill -USR1 $ROSTER_PID`}
}

// Greeter turns this process into a mail server, if the environment asks for
// it. Call it first in TestMain. The server listens with SO_REUSEPORT on all
// addresses of the services in ROSTER_SERVICES, or of all services if that is
// not set. Its greeting is SMTP for services that begin with smtp, and IMAP for
// others. On SIGUSR1 it reads the file of GreeterApply; on SIGTERM it ends.
func Greeter() {
	places := os.Getenv(greeterServices)
	if places == "" {
		return
	}
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, syscall.SIGUSR1, syscall.SIGTERM)
	fault := os.Getenv(greeterFault)
	switch fault {
	case ExitsAtOnce:
		fmt.Println("the mailbox\x1b is\x07 missing")
		os.Exit(7)
	case LeavesChild:
		child := exec.Command(os.Args[0])
		child.Env = append(os.Environ(), greeterFault+"="+IgnoresTERM)
		if err := child.Start(); err != nil {
			panic(err)
		}
		for s := range signals {
			if s == syscall.SIGTERM {
				os.Exit(0)
			}
		}
	case NeverListens:
		places = ""
	}
	open := make(map[string]net.Listener)
	wanted, all := os.LookupEnv("ROSTER_SERVICES")
	listen(open, strings.Fields(places), strings.Fields(wanted), !all)
	for s := range signals {
		switch s {
		case syscall.SIGUSR1:
			file := "services." + strconv.Itoa(os.Getpid())
			text, err := os.ReadFile(file)
			if errors.Is(err, fs.ErrNotExist) {
				continue // one read has handled two signals
			}
			if err != nil {
				panic(err)
			}
			_ = os.Remove(file)
			listen(open, strings.Fields(places), strings.Fields(string(text)), false)
		case syscall.SIGTERM:
			if fault != IgnoresTERM {
				os.Exit(0)
			}
		}
	}
}

// listen opens and closes listeners until exactly those of the wanted services are open.
func listen(open map[string]net.Listener, places, wanted []string, all bool) {
	reuse := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_REUSEPORT, 1)
		})
	}}
	for _, place := range places {
		service, at, _ := strings.Cut(place, "=")
		l, isOpen := open[place]
		switch want := all || slices.Contains(wanted, service); {
		case want && !isOpen:
			l, err := reuse.Listen(context.Background(), "tcp", at)
			if err != nil {
				fmt.Println(err)
				os.Exit(1)
			}
			open[place] = l
			go accept(l, service)
		case !want && isOpen:
			_ = l.Close()
			delete(open, place)
		}
	}
}

func accept(l net.Listener, service string) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		go converse(conn, strings.HasPrefix(service, "smtp"))
	}
}

func converse(conn net.Conn, isSMTP bool) {
	defer func() { _ = conn.Close() }()
	say := func(imap, smtp string) {
		if !isSMTP {
			smtp = imap
		}
		_, _ = fmt.Fprintf(conn, "%s\r\n", smtp)
	}
	say("* OK ready", "220 mx.test ready")
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		tag, _, _ := strings.Cut(lines.Text(), " ")
		switch line := strings.ToUpper(lines.Text()); {
		case strings.HasSuffix(line, "LOGOUT"), line == "QUIT":
			say("* BYE\r\n"+tag+" OK bye", "221 bye")
			return
		default:
			say(tag+" OK done", "250 ok")
		}
	}
}

// StartGreeter starts a greeter like an operator would, without a driver. done
// is closed when the process ends.
func StartGreeter(services []*v1.ServiceClaim, fault string) (p *os.Process, done <-chan struct{}, err error) {
	self, err := os.Executable()
	if err != nil {
		return nil, nil, err
	}
	cmd := exec.Command(self)
	cmd.Env = os.Environ()
	for key, value := range GreeterEnv(services, fault) {
		cmd.Env = append(cmd.Env, key+"="+value)
	}
	if err := cmd.Start(); err != nil {
		return nil, nil, err
	}
	ended := make(chan struct{})
	go func() { defer close(ended); _ = cmd.Wait() }()
	return cmd.Process, ended, nil
}

func address(e *v1.Endpoint) string { return hostport.Join(e.GetHost(), e.GetPort()) }

// waitTimeout is the timeout of every wait in these tests.
const waitTimeout = 30 * time.Second
