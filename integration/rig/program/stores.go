package program

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"roster/integration/rig/await"
	"roster/internal/thishost"
)

// Stores are where nodes keep their data.
type Stores struct {
	Host              string
	PostgreSQL, Redis int // ports
	Database          string
}

// startWithin is long enough for a busy machine.
const startWithin = 2 * time.Minute

// StartStores runs PostgreSQL and Redis from Debian's packages, at an address of this
// host and in their own folder. The caller must stop them.
func StartStores(host string) (s Stores, stop func(), err error) {
	binaries, _ := filepath.Glob("/usr/lib/postgresql/*/bin")
	if _, err := exec.LookPath("redis-server"); err != nil || len(binaries) == 0 {
		return s, nil, errors.New("PostgreSQL or Redis is missing; fix: install the packages postgresql and redis-server")
	}
	dir, err := os.MkdirTemp("", "stores")
	if err != nil {
		return s, nil, err
	}
	if err := os.Chmod(dir, 0o777); err != nil {
		return s, nil, err
	}
	as := func(argv ...string) *exec.Cmd {
		if os.Getuid() == 0 {
			argv = append([]string{"setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", "--"}, argv...)
		}
		cmd := exec.Command(argv[0], argv[1:]...)
		cmd.Dir = dir
		cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		return cmd
	}
	data := filepath.Join(dir, "data")
	if out, err := as(filepath.Join(binaries[0], "initdb"), "-D", data, "-U", "postgres", "-A", "trust", "--no-sync").CombinedOutput(); err != nil {
		return s, nil, fmt.Errorf("initdb: %w\n%s", err, out)
	}
	access := fmt.Sprintf("host all all %s/24 trust\n", host)
	if err := os.WriteFile(filepath.Join(data, "pg_hba.conf"), []byte(access), 0o644); err != nil {
		return s, nil, err
	}
	s = Stores{Host: host, Database: "postgres"}
	if s.PostgreSQL, err = thishost.FreePort(net.JoinHostPort(host, "0")); err == nil {
		s.Redis, err = thishost.FreePort(net.JoinHostPort(host, "0"))
	}
	running := []*exec.Cmd{
		as(filepath.Join(binaries[0], "postgres"), "-D", data, "-k", "", "-h", host, "-p", strconv.Itoa(s.PostgreSQL), "-c", "fsync=off", "-c", "max_connections=1000"),
		as("redis-server", "--bind", host, "--port", strconv.Itoa(s.Redis), "--protected-mode", "no", "--save", "", "--dir", dir),
	}
	stop = func() {
		for _, cmd := range running {
			if cmd.Process != nil {
				_ = cmd.Process.Signal(syscall.SIGINT)
				_ = cmd.Wait()
			}
		}
		_ = os.RemoveAll(dir)
	}
	for _, cmd := range running {
		err = errors.Join(err, cmd.Start())
	}
	if err == nil {
		err = await.Holds(startWithin, 50*time.Millisecond, func() error { return errors.Join(s.sql("SELECT 1"), dial(host, s.Redis)) })
	}
	if err != nil {
		stop()
		return s, nil, err
	}
	return s, stop, nil
}

// NewDatabase creates one more empty database.
func (s Stores) NewDatabase() (Stores, error) {
	name := fmt.Sprintf("t%d", time.Now().UnixNano())
	err := s.sql("CREATE DATABASE " + name)
	s.Database = name
	return s, err
}

// SetLeaseTimes sets the time of the last renewal in the leases of all node ids.
func (s Stores) SetLeaseTimes(to time.Time) error {
	return s.sql(fmt.Sprintf("UPDATE g SET v = int8send(%d) || substring(v from 9) WHERE length(k) = 6 AND substring(k for 4) = '\\xffffffff'", to.Unix()))
}

// SetReadOnly makes PostgreSQL refuse all writes, as a standby does, or accept them again.
func (s Stores) SetReadOnly(on bool) error {
	return errors.Join(s.sql(fmt.Sprint("ALTER SYSTEM SET default_transaction_read_only = ", on)), s.sql("SELECT pg_reload_conf()"))
}

// SetRedisFull makes Redis refuse all writes for lack of memory, or accept them again.
func (s Stores) SetRedisFull(on bool) error {
	limit := "0" // none
	if on {
		limit = "1"
	}
	return s.redis("config", "set", "maxmemory", limit).Run()
}

// Subscribers returns the addresses from which Redis has subscriptions.
func (s Stores) Subscribers() (all []netip.AddrPort, err error) {
	out, err := s.redis("client", "list", "type", "pubsub").Output()
	for field := range strings.FieldsSeq(string(out)) {
		if address, is := strings.CutPrefix(field, "addr="); is {
			all = append(all, netip.MustParseAddrPort(address))
		}
	}
	return all, err
}

func (s Stores) redis(arguments ...string) *exec.Cmd {
	return exec.Command("redis-cli", append([]string{"-h", s.Host, "-p", strconv.Itoa(s.Redis)}, arguments...)...)
}

func (s Stores) sql(statement string) error {
	_, err := s.Query(statement)
	return err
}

func (s Stores) psql(arguments ...string) *exec.Cmd {
	return exec.Command("psql", append([]string{"-XAtq", "-h", s.Host, "-p", strconv.Itoa(s.PostgreSQL), "-U", "postgres", "-d", s.Database}, arguments...)...)
}

// Query runs a statement, and returns its rows.
func (s Stores) Query(statement string) (string, error) {
	out, err := s.psql("-c", statement).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("psql: %w: %s", err, out)
	}
	return string(out), nil
}

// Lock makes all writes to a table wait until unlock is called.
func (s Stores) Lock(table string) (unlock func(), err error) {
	cmd := s.psql("-v", "ON_ERROR_STOP=1")
	in, err := cmd.StdinPipe()
	out, err2 := cmd.StdoutPipe()
	if err := errors.Join(err, err2, cmd.Start()); err != nil {
		return nil, err
	}
	unlock = func() { _ = in.Close(); _ = cmd.Wait() }
	_, err = fmt.Fprintf(in, "SET idle_in_transaction_session_timeout = 0; BEGIN; LOCK %s IN SHARE MODE; SELECT 1;\n", table)
	if err == nil {
		_, err = out.Read(make([]byte, 2))
	}
	if err != nil {
		unlock()
		return nil, fmt.Errorf("lock the table %s: %w", table, err)
	}
	return unlock, nil
}

func dial(host string, port int) error {
	conn, err := net.Dial("tcp", net.JoinHostPort(host, strconv.Itoa(port)))
	if err == nil {
		_ = conn.Close()
	}
	return err
}
