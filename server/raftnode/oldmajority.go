package raftnode

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"strings"
	"time"

	"roster/client/identity"
	v1 "roster/proto/roster/v1"
	"roster/server/channel"
)

// oldMemberWait bounds how long one old member may take to answer.
const oldMemberWait = 2 * time.Second

// refuseIfOldMajorityAnswers returns an error if enough old members answer to form a
// majority of the voters. A new history would lose the writes that they acknowledged. ready
// is 1 if this member could restart and count towards that majority, and 0 otherwise. The
// field Voter of the old members is set if the caller knows who has a vote.
func refuseIfOldMajorityAnswers(cluster *v1.Cluster, old []*v1.Member, ready int, fix string) error {
	var answering []string
	group, also := mostVoters, ""
	for i, a := range channel.AskAll(old, func(m *v1.Member) oldAnswer { return askOldMember(m.GetRaftAddress(), cluster) }) {
		m := old[i]
		if !a.runs {
			continue
		}
		voters, told := parseVotes(a.votes)
		switch {
		case told && voters == 0:
			continue
		case !told && m.GetVoter():
			voters = len(old) + ready
		case !told:
			voters, also = 1, "; a member did not say who has a vote, so it may be the only voter"
		}
		answering, group = append(answering, fmt.Sprintf("%s at %s", cmp.Or(m.GetName(), m.GetId()), m.GetRaftAddress())), min(group, voters)
	}
	if len(answering) == 0 || len(answering)+ready <= group/2 {
		return nil
	}
	if ready > 0 {
		also = "; with this one they can decide"
	}
	return fmt.Errorf("%w: %d of %d members with a vote in cluster %s answer (%s)%s. What they acknowledged would be lost. Nothing was changed. Fix: %s",
		ErrMajorityAlive, len(answering), max(group, len(answering)), cluster.GetName(), strings.Join(answering, ", "), also, fix)
}

// oldAnswer is what an old member says at its Raft port.
type oldAnswer struct {
	runs bool
	// votes is the word for parseVotes, or empty.
	votes string
}

func askOldMember(address string, cluster *v1.Cluster) oldAnswer {
	if a := askWithTLS(address, cluster.GetName()); a.runs {
		return a
	}
	return askWithoutTLS(address, cluster)
}

// askWithTLS finds out whether the server at address presents a member
// certificate of the cluster. The chain is not verified, since this host may lack the
// authority's certificate. This is safe: a forged certificate can only block a recovery,
// and the error then shows the forger's address.
func askWithTLS(address, cluster string) (a oldAnswer) {
	ctx, cancel := context.WithTimeout(context.Background(), oldMemberWait)
	defer cancel()
	dialer := tls.Dialer{Config: &tls.Config{
		NextProtos: allVotes(),
		MinVersion: tls.VersionTLS13, InsecureSkipVerify: true,
		VerifyConnection: func(s tls.ConnectionState) error {
			if who, err := identity.FromCertificate(s.PeerCertificates[0]); err == nil {
				a = oldAnswer{runs: who.Role == identity.Member && who.Cluster == cluster, votes: s.NegotiatedProtocol}
			}
			return nil
		},
	}}
	if conn, err := dialer.DialContext(ctx, "tcp", address); err == nil {
		_ = conn.Close() // only the handshake was needed
	}
	return a
}

// askWithoutTLS finds out whether a member without certificates answers at an address.
func askWithoutTLS(address string, cluster *v1.Cluster) (a oldAnswer) {
	conn, err := net.DialTimeout("tcp", address, oldMemberWait)
	if err != nil {
		return a
	}
	defer func() { _ = conn.Close() }() // only the greeting was needed
	asks := greeting{cluster: cluster.GetId(), epoch: cluster.GetEpoch(), member: outsider, run: NewMemberID()}
	peer, _ := asks.greet(conn, oldMemberWait, askingWord) // a member of another epoch counts too
	if a.runs = peer.cluster == cluster.GetId(); a.runs {
		_ = withDeadline(conn, oldMemberWait, func() error { // without the line, the votes are not known
			line, err := readLine(conn)
			a.votes = strings.Join(line, " ")
			return err
		})
	}
	return a
}
