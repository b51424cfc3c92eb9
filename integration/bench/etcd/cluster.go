package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

const members = 3

// cluster has the processes of etcd.
type cluster struct {
	work      work
	addresses []string // for clients
	processes [members]*exec.Cmd
	// term is the Raft term at the last call of leader.
	term uint64
}

// startCluster starts the members and waits for a leader. The caller must call stop, also
// after an error.
func startCluster(w work) (*cluster, error) {
	c := &cluster{work: w, addresses: w.Addresses[:members]}
	for i := range members {
		if err := c.start(i); err != nil {
			return c, err
		}
	}
	_, err := c.leader()
	return c, err
}

func (c *cluster) start(i int) error {
	name := func(i int) string { return fmt.Sprint("etcd-", i+1) }
	peer := func(i int) string { return "http://" + c.work.Addresses[members+i] }
	var all []string
	for other := range members {
		all = append(all, name(other)+"="+peer(other))
	}
	log, err := os.OpenFile(filepath.Join(c.work.Dir, name(i)+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	timeout := 250 + max(0, c.work.Agents-1000)/4 // in ms, as in Roster's profile lan
	cmd := exec.Command(c.work.Program, "--name", name(i), "--data-dir", filepath.Join(c.work.Dir, name(i)),
		"--listen-client-urls", "http://"+c.addresses[i], "--advertise-client-urls", "http://"+c.addresses[i],
		"--listen-peer-urls", peer(i), "--initial-advertise-peer-urls", peer(i), "--initial-cluster", strings.Join(all, ","),
		"--heartbeat-interval", fmt.Sprint(timeout/10), "--election-timeout", fmt.Sprint(timeout),
		"--log-level", "error")
	cmd.Stdout, cmd.Stderr = log, log
	// Roster's members have sessions of their own too, so the kernel treats both alike.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start %s: %w", name(i), err)
	}
	c.processes[i] = cmd
	return nil
}

func (c *cluster) kill(i int) {
	if p := c.processes[i]; p != nil {
		_ = p.Process.Kill() // it may have ended already
		_ = p.Wait()         // it reports the signal
	}
	c.processes[i] = nil
}

func (c *cluster) stop() {
	for i := range members {
		c.kill(i)
	}
}

// leader waits until every member answers a consistent read, and returns the leader's number.
func (c *cluster) leader() (leader int, err error) {
	err = until(func(ctx context.Context) error {
		leader = -1
		for i, address := range c.addresses {
			leads, err := c.leads(ctx, address)
			if err != nil {
				return fmt.Errorf("member %d of etcd does not answer: %w", i+1, err)
			}
			if leads {
				leader = i
			}
		}
		if leader < 0 {
			return errors.New("etcd has no leader")
		}
		return nil
	})
	return leader, err
}

func (c *cluster) leads(ctx context.Context, address string) (bool, error) {
	conn := dial(address)
	defer conn.Close()
	if _, err := pb.NewKVClient(conn).Range(ctx, &pb.RangeRequest{Key: []byte("/")}); err != nil {
		return false, err
	}
	status, err := pb.NewMaintenanceClient(conn).Status(ctx, &pb.StatusRequest{})
	c.term = max(c.term, status.GetRaftTerm())
	return status.GetLeader() == status.GetHeader().GetMemberId(), err
}

// usage returns the processor time of all members so far, and their anonymous memory in KiB.
func (c *cluster) usage() (cpu time.Duration, kib int) {
	for _, p := range c.processes {
		read := func(file string) []string {
			text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", p.Process.Pid, file)) // it exists until kill
			return strings.Fields(string(text))
		}
		for _, field := range read("stat")[13:15] {
			ticks, _ := strconv.Atoi(field)
			cpu += time.Duration(ticks) * 10 * time.Millisecond
		}
		status := read("status")
		size, _ := strconv.Atoi(status[slices.Index(status, "RssAnon:")+1])
		kib += size
	}
	return cpu, kib
}

// dial returns a connection, which opens at its first call.
func dial(address string, options ...grpc.DialOption) *grpc.ClientConn {
	conn, err := grpc.NewClient(address, append(options, grpc.WithTransportCredentials(insecure.NewCredentials()))...)
	if err != nil {
		panic(err) // only wrong options cause this
	}
	return conn
}
