package render

import (
	"cmp"
	"slices"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// OpenSSL finds a self-signed certificate in a file by its subject and its key id. If two certificates look alike
// there, nginx can verify only one of them. HAProxy has a file for each node, and is not affected.

const looksAlike = "nginx cannot tell self-signed certificates with the same subject apart, so the nodes need the same certificate, or different subjects"

// looksLike reports whether two proofs have different certificates that cannot be in one bundle.
func (p proof) looksLike(other proof) bool {
	idsDiffer := p.keyID != "" && other.keyID != "" && p.keyID != other.keyID
	return p.pin != other.pin && p.subject != "" && p.subject == other.subject && !idsDiffer
}

func hasLookalike(node choice, all []choice) bool {
	isLookalike := func(other choice) bool { return node.chosen.proof.looksLike(other.chosen.proof) }
	return node.chosen.Pinned && slices.ContainsFunc(all, isLookalike)
}

// stayPlain keeps a backend at the plain HTTP of the last file, if TLS would cost it one of its nodes.
// It leaves out the new nodes that have only TLS.
func (b *Backend) stayPlain(all []choice, kept keptRisks) (stay []choice) {
	served := slice.Filter(all, choice.wasServed)
	wouldLoseOne := slices.ContainsFunc(served, func(node choice) bool { return hasLookalike(node, served) })
	hadTLS := slices.ContainsFunc(served, func(node choice) bool { was, _ := node.listed(); return was.TLS })
	if !wouldLoseOne || hadTLS {
		return all
	}
	isPlain := func(one offer) bool {
		_, refused := kept.refuses(one)
		return !one.TLS && !refused && (one.listed || !isLocal(one.endpoint))
	}
	for _, node := range all {
		if i := slices.IndexFunc(node.offers, isPlain); i >= 0 {
			node.chosen, node.obstacle = node.offers[i], looksAlike
			stay = append(stay, node)
		} else if node.chosen.Assigned {
			b.noteLookalike(node)
		}
	}
	return stay
}

// withoutLookalikes leaves out the nodes that nginx cannot verify beside the others. It prefers the certificate
// with the most nodes of the last file that get clients. Then the other nodes with clients count, and then all.
func (b *Backend) withoutLookalikes(all []choice) []choice {
	votes := make(map[string]int)
	for _, node := range all {
		vote := 1
		if node.chosen.GetsClients {
			vote *= len(all) + 1
		}
		if node.chosen.GetsClients && node.wasServed() {
			vote *= len(all) + 1
		}
		votes[node.chosen.proof.pin] += vote
	}
	byVotes := func(a, b choice) int { return cmp.Compare(votes[b.chosen.proof.pin], votes[a.chosen.proof.pin]) }
	var verified []choice
	for _, node := range slices.SortedStableFunc(slices.Values(all), byVotes) {
		if node.chosen.Pinned && !hasLookalike(node, verified) {
			verified = append(verified, node)
		}
	}
	var rest []choice
	for _, node := range all {
		if hasLookalike(node, verified) {
			b.noteLookalike(node)
		} else {
			rest = append(rest, node)
		}
	}
	return rest
}

func (b *Backend) noteLookalike(node choice) {
	why := hazard{v1.RiskKind_RISK_KIND_UNVERIFIED, looksAlike}
	b.findings = append(b.findings, finding{hazard: why, leftOut: true, nodes: []string{node.chosen.Node}})
}
