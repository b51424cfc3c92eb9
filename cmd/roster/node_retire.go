package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client/identity"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/follow"
	"roster/cmd/internal/retire"
	"roster/proto/english"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// lastStepsWithin limits the removal of the members and the node, once the node is empty.
const lastStepsWithin = 2 * time.Minute

// retireHost is `roster node remove --drain`. deadline is that of the sessions, or 0.
func (sh *shell) retireHost(ctx context.Context, link *connect.Link, write *nodeWrite, id string, deadline time.Duration) error {
	host := &retire.Host{
		Node: id, Nodes: v1.NewNodeServiceClient(link), Queues: v1.NewQueueServiceClient(link), Cluster: v1.NewClusterServiceClient(link),
		RequestID: link.RequestID, Limit: sh.connect.Call,
	}
	if err := sh.confirmRetirement(ctx, write, host); err != nil {
		return err
	}
	request := &v1.DrainNodeRequest{RequestId: write.id(link), Id: id, ExpectedGeneration: write.expected.get(), Reason: "the host is being removed"}
	bound := drainTimeout
	if deadline > 0 {
		request.Timeout, bound = durationpb.New(deadline), max(bound, deadline+5*time.Minute)
	}
	if _, err := call(ctx, sh, host.Nodes.DrainNode, request); err != nil {
		return write.outcome(err)
	}
	removed, err := sh.finishRetirement(ctx, host, bound)
	if err != nil {
		return fmt.Errorf("%w\n  %s is not removed yet; to continue, run this command again", err, id)
	}
	if err := sh.printData(removed); err != nil {
		return err
	}
	units := "roster-agent"
	if len(removed.GetMembers()) > 0 {
		units += " roster-server"
	}
	sh.printProse("%s is removed. Switch the host off, or run `systemctl disable --now %s` there.", id, units)
	return nil
}

func (sh *shell) confirmRetirement(ctx context.Context, write *nodeWrite, host *retire.Host) error {
	answer, err := host.Check(ctx)
	if err != nil {
		return err
	}
	caller, _ := sh.connect.Files.Identity() // there may be no certificate
	if err := checkCallerStays(caller, answer.GetMembers()); err != nil {
		return err
	}
	for _, text := range reasons.Texts(answer.GetWarnings()) {
		sh.printProse("Warning: %s.", text)
	}
	what := "it"
	if members := answer.GetMembers(); len(members) > 0 {
		what = "it and its member " + english.And(members)
	}
	question := fmt.Sprintf("Drain %s, move its queued mail, and remove %s permanently?", host.Node, what)
	return write.confirm(ctx, sh, question, "fix: add --yes to remove it without a question")
}

var errCallerLeaves = errors.New("root on this host would lose its rights with the member, before the node is removed\n" +
	"  fix: run this command on the host of another member")

// checkCallerStays returns an error if the caller could not finish the command after some members have left.
func checkCallerStays(caller identity.Identity, leaving []string) error {
	if member, isRoot := caller.RootsMember(); isRoot && slices.Contains(leaving, member) {
		return errCallerLeaves
	}
	return nil
}

// finishRetirement does the steps that follow the order to drain. bound limits the wait for the empty node.
func (sh *shell) finishRetirement(ctx context.Context, host *retire.Host, bound time.Duration) (*filev1.RemovedHost, error) {
	sh.printLine("%s drains.", host.Node)
	_, err := waitOnScreen(ctx, sh, bound, host.Node+": ", func(ctx context.Context, progress follow.Progress) (any, error) {
		return nil, host.AwaitEmpty(ctx, progress)
	})
	if err != nil {
		return nil, err
	}
	for _, move := range host.Moves {
		sh.printProse("%s: %s.", host.Node, move)
	}
	sh.printLine("%s has no services, no mail and no users.", host.Node)
	ctx, cancel := context.WithTimeout(ctx, lastStepsWithin)
	defer cancel()
	members, err := host.RemoveMembers(ctx)
	if err != nil {
		return nil, err
	}
	if len(members) > 0 {
		sh.printLine("Member %s is removed.", english.And(members))
		// The agent may have lost its member, and the node's reports count again only when it has another.
		if err := host.AwaitEmpty(ctx, func(*v1.Status, []string, error) {}); err != nil {
			return nil, err
		}
	}
	index, err := host.RemoveNode(ctx)
	return &filev1.RemovedHost{Index: index, Node: host.Node, Members: members}, err
}
