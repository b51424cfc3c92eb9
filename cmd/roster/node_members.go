package main

import (
	"context"
	"fmt"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// hostMembers returns the members on a node's host. lost is set if the quorum would not
// outlast a stop of that host now.
func (sh *shell) hostMembers(ctx context.Context, link *connect.Link, node string) (members []string, lost *v1.Reason, err error) {
	answer, err := call(ctx, sh, v1.NewNodeServiceClient(link).CheckStop, &v1.CheckStopRequest{Nodes: []string{node}, AllowStop: true})
	lost = slice.Find(answer.GetReasons(), (*v1.Reason).GetCode, reasons.StopBreaksQuorum)
	return answer.GetMembers(), lost, err
}

// checkQuorumAfterDrain fails if the members that answer now need the one on the drained
// node's host. Another member may have failed during the drain.
func (sh *shell) checkQuorumAfterDrain(ctx context.Context, link *connect.Link, node string) error {
	_, lost, err := sh.hostMembers(ctx, link, node)
	if err != nil {
		return fmt.Errorf("it is not known whether the members keep their quorum without the host of %s: %w", node, err)
	}
	if lost.GetArgs()["spare"] == "" {
		return nil
	}
	return exit.With(exit.Blocked, fmt.Errorf("do not stop the host of %s now: %s\n  fix: bring the other members back, then run `roster node ok-to-stop %[1]s`", node, reasons.Text(lost)))
}

// membersLeftOnHost returns sentences about the members that stay on the host of a removed
// node.
func (sh *shell) membersLeftOnHost(ctx context.Context, link *connect.Link, node string) (sentences []string) {
	members, lost, _ := sh.hostMembers(ctx, link, node) // the removal reports an unknown node
	if len(members) > 0 {
		sentences = append(sentences, fmt.Sprintf("The host of %s also runs member %s, which stays in the cluster. Before you give up the host, run `roster member remove %s`.",
			node, english.And(members), members[0]))
	}
	if lost != nil {
		sentences = append(sentences, "Do not stop the host now: "+reasons.Text(lost)+".")
	}
	return sentences
}
