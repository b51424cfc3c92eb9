package raftnode

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"roster/client/identity"
	v1 "roster/proto/roster/v1"
	"roster/server/parallel"
)

// oldMemberWait bounds how long one old member may take to answer.
const oldMemberWait = 2 * time.Second

// refuseIfOldMajorityAnswers returns an error if enough old members answer to form a
// majority. A new history would lose the writes that they acknowledged. ready is 1 if
// this member could restart and count towards that majority, and 0 otherwise.
func refuseIfOldMajorityAnswers(cluster *v1.Cluster, old []*v1.Member, ready int, fix string) error {
	answering := answeringMembers(cluster, old)
	needed := (len(old)+ready)/2 + 1
	if len(answering) == 0 || len(answering)+ready < needed {
		return nil
	}
	also := ""
	if ready > 0 {
		also = "; with this one they can decide"
	}
	return fmt.Errorf("%w: %d of %d members of cluster %s answer (%s)%s. What they acknowledged would be lost. Nothing was changed. Fix: %s",
		ErrMajorityAlive, len(answering), len(old)+ready, cluster.GetName(), strings.Join(answering, ", "), also, fix)
}

// answeringMembers returns name and address of each member that answers at its Raft port.
func answeringMembers(cluster *v1.Cluster, members []*v1.Member) []string {
	names := parallel.Ask(members, func(m *v1.Member) string {
		if answersWithCertificate(m.GetRaftAddress(), cluster.GetName()) || answersWithoutTLS(m.GetRaftAddress(), cluster) {
			return fmt.Sprintf("%s at %s", cmp.Or(m.GetName(), m.GetId()), m.GetRaftAddress())
		}
		return ""
	})
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

// answersWithCertificate reports whether the server at address presents a member
// certificate of the cluster. The chain is not verified, since this host may lack the
// authority's certificate. This is safe: a forged certificate can only block a recovery,
// and the error then shows the forger's address.
func answersWithCertificate(address, cluster string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), oldMemberWait)
	defer cancel()
	member := false
	dialer := tls.Dialer{Config: &tls.Config{
		MinVersion: tls.VersionTLS13, InsecureSkipVerify: true, //nolint:gosec // see above
		VerifyConnection: func(s tls.ConnectionState) error {
			if who, err := identity.FromCertificate(s.PeerCertificates[0]); err == nil {
				member = who.Role == identity.Member && who.Cluster == cluster
			}
			return nil
		},
	}}
	if conn, err := dialer.DialContext(ctx, "tcp", address); err == nil {
		_ = conn.Close() // only the handshake was needed
	}
	return member
}

// answersWithoutTLS reports whether a member without certificates answers at an address.
func answersWithoutTLS(address string, cluster *v1.Cluster) bool {
	conn, err := net.DialTimeout("tcp", address, oldMemberWait)
	if err != nil {
		return false
	}
	defer func() { _ = conn.Close() }() // only the greeting was needed
	asks := greeting{cluster: cluster.GetId(), epoch: cluster.GetEpoch(), member: "recovery", run: NewMemberID()}
	peer, _ := asks.greet(conn, oldMemberWait, askingWord) // a member of another epoch counts too
	return peer.cluster == cluster.GetId()
}
