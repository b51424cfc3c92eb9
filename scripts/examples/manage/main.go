// Command manage manages a cluster with the Go client. docs/automate/scripts.md sets it up.
// The client tries all members, and continues a broken watch on another one.
package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"roster/client"
	"roster/client/identity"
	v1 "roster/proto/roster/v1"
)

// The client repeats a call until its context ends, so each job has a time limit.
const (
	callLimit  = time.Minute
	drainLimit = time.Hour
)

func main() {
	if err := run(context.Background(), os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(client.ExitCode(err))
	}
}

func run(ctx context.Context, args []string) error {
	files := identity.Files{CA: os.Getenv("ROSTER_CA"), Cert: os.Getenv("ROSTER_CERT"), Key: os.Getenv("ROSTER_KEY")}
	config := client.Config{Members: strings.Split(os.Getenv("ROSTER_MEMBERS"), ",")}
	if !files.IsZero() { // `roster dev` has no certificates
		var err error
		if config.TLS, err = identity.ClientTLS(files, ""); err != nil {
			return fmt.Errorf("read ROSTER_CA, ROSTER_CERT and ROSTER_KEY: %w", err)
		}
	}
	c, err := client.New(config)
	if err != nil {
		return fmt.Errorf("read ROSTER_MEMBERS: %w", err)
	}
	defer func() { _ = c.Close() }()

	switch {
	case len(args) == 1 && args[0] == "status":
		return printStatus(ctx, c)
	case len(args) == 2 && args[0] == "apply":
		return apply(ctx, c, args[1])
	case len(args) == 2 && args[0] == "drain":
		return drain(ctx, c, args[1])
	case len(args) == 2 && args[0] == "follow":
		return follow(ctx, c, args[1])
	}
	return errors.New("usage: manage status | apply FILE | drain NODE | follow SERVICE")
}

func printStatus(ctx context.Context, c *client.Client) error {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	answer, err := v1.NewClusterServiceClient(c).GetStatus(ctx, &v1.GetStatusRequest{})
	if err != nil {
		return err
	}
	state, services := answer.GetStatus().GetState(), answer.GetStatus().GetServices()
	fmt.Println(strings.ToLower(strings.TrimPrefix(state.String(), "STATUS_STATE_")))
	for _, name := range slices.Sorted(maps.Keys(services)) {
		fmt.Printf("%s: %d ready\n", name, services[name].GetReady())
	}
	return nil
}

func apply(ctx context.Context, c *client.Client, file string) error {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	source, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	request := &v1.ApplyTopologyRequest{RequestId: c.RequestID(), Source: source, FileName: file}
	answer, err := v1.NewTopologyServiceClient(c).ApplyTopology(ctx, request)
	if err != nil {
		return err
	}
	fmt.Println("revision", answer.GetRevision())
	return nil
}

func drain(ctx context.Context, c *client.Client, node string) error {
	ctx, cancel := context.WithTimeout(ctx, drainLimit)
	defer cancel()
	nodes := v1.NewNodeServiceClient(c)
	if _, err := nodes.DrainNode(ctx, &v1.DrainNodeRequest{RequestId: c.RequestID(), Id: node}); err != nil {
		return err
	}
	fmt.Fprintln(os.Stderr, "waiting for", node)
	for {
		drained, err := isDrained(ctx, c, node)
		if err != nil {
			return fmt.Errorf("wait for %s: %w", node, err)
		}
		if drained {
			break
		}
		time.Sleep(time.Second)
	}

	// The host may also have a member that the quorum needs.
	answer, err := nodes.CheckStop(ctx, &v1.CheckStopRequest{Nodes: []string{node}})
	if err != nil {
		return err
	}
	if !answer.GetOk() {
		return fmt.Errorf("%s must not stop: %s", node, answer.GetReasons()[0].GetText())
	}
	fmt.Println(node, "may stop")
	return nil
}

func isDrained(ctx context.Context, c *client.Client, node string) (bool, error) {
	record, err := v1.NewNodeServiceClient(c).GetNode(ctx, &v1.GetNodeRequest{Id: node})
	if err != nil {
		return false, err
	}
	if record.GetNode().GetSettings().GetDrain() == nil {
		return false, errors.New("the drain was cancelled")
	}
	answer, err := v1.NewClusterServiceClient(c).GetStatus(ctx, &v1.GetStatusRequest{})
	if err != nil {
		return false, err
	}
	if answer.GetStatus().GetStale() { // a member without a leader may show an earlier drain
		return false, nil
	}
	return slices.ContainsFunc(answer.GetStatus().GetNodes(), func(n *v1.NodeStatus) bool {
		return n.GetId() == node && n.GetDrained()
	}), nil
}

func follow(ctx context.Context, c *client.Client, service string) error {
	byNode := map[string][]*v1.Endpoint{}
	shown := ""
	handle := func(change *v1.WatchEndpointsResponse) error {
		if change.GetReset_() {
			clear(byNode)
		}
		for _, removed := range change.GetRemoved() {
			delete(byNode, removed)
		}
		for _, n := range change.GetNodes() {
			byNode[n.GetNode()] = n.GetEndpoints()
		}
		if line := service + ": " + strings.Join(addresses(byNode, service), " "); line != shown {
			fmt.Println(line)
			shown = line
		}
		return nil
	}
	return client.Watch(ctx, "endpoints", v1.NewEndpointServiceClient(c).WatchEndpoints, &v1.WatchEndpointsRequest{}, handle)
}

// addresses returns the addresses of a service that get new clients, sorted.
func addresses(byNode map[string][]*v1.Endpoint, service string) (all []string) {
	for _, endpoints := range byNode {
		for _, e := range endpoints {
			if e.GetService() == service && e.GetGetsClients() {
				all = append(all, net.JoinHostPort(e.GetHost(), fmt.Sprint(e.GetPort())))
			}
		}
	}
	slices.Sort(all)
	return all
}
