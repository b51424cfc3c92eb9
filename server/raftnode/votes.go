package raftnode

import (
	"cmp"
	"crypto/tls"
	"net"
	"slices"
	"strconv"
	"strings"
)

// A snapshot does not say which members have a vote. So a restore asks each old member that
// still runs. The answer is one word: votesWord and the number of voters in the member's
// group, or 0 if the member itself has no vote. With TLS, the word is the negotiated
// protocol of the handshake, since a restore may have no certificate. Without TLS, it is a
// line after the greeting.

const (
	votesWord = "roster-votes-"
	// mostVoters is the largest number in an answer.
	mostVoters = 32
	// outsider is the member id in the greeting of a restore or a recovery.
	outsider = "recovery"
)

// votes returns this member's answer.
func (n *Node) votes() string {
	voters := n.Voters()
	if !slices.Contains(voters, n.cfg.Identity.ID) {
		voters = nil
	}
	return votesWord + strconv.Itoa(min(len(voters), mostVoters))
}

// allVotes returns all possible answers.
func allVotes() (words []string) {
	for i := range mostVoters + 1 {
		words = append(words, votesWord+strconv.Itoa(i))
	}
	return words
}

// parseVotes returns the number in an answer, or false if the word is not an answer.
func parseVotes(word string) (voters int, ok bool) {
	number, ok := strings.CutPrefix(word, votesWord)
	voters, err := strconv.Atoi(number)
	return voters, ok && err == nil && voters >= 0
}

// withVotes returns a server configuration that answers in the handshake if the client asks.
func (n *Node) withVotes(server *tls.Config) *tls.Config {
	if server == nil {
		return nil
	}
	answering := server.Clone()
	answering.GetConfigForClient = func(hello *tls.ClientHelloInfo) (config *tls.Config, err error) {
		if server.GetConfigForClient != nil {
			config, err = server.GetConfigForClient(hello)
		}
		if err != nil || !slices.Contains(hello.SupportedProtos, votesWord+"0") {
			return config, err
		}
		config = cmp.Or(config, server).Clone()
		config.NextProtos = []string{n.votes()}
		return config, nil
	}
	return answering
}

// sendVotes answers on a connection whose greeting is done.
func (n *Node) sendVotes(conn net.Conn) {
	_ = withDeadline(conn, handshakeWait, func() error { return writeLine(conn, n.votes()) }) // the caller may be gone
}
