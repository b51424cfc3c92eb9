package render

import (
	"regexp"
	"strings"
	"testing"

	v1 "roster/proto/roster/v1"
)

// web returns a node with plain HTTP and TLS.
func web(number int) *v1.Node { return nodeOf(number, "", "jmap:443+tls", "jmap:80") }

func onlyTLS(number int) *v1.Node { return nodeOf(number, "", "jmap:443+tls") }

// nginxWithTLS decrypts the requests of web clients.
func nginxWithTLS(t *testing.T) *balancer {
	return &balancer{t, "nginx", Options{HTTPSCert: "/site.pem"}}
}

// verifies lets the trials of the first nodes pass, each with its proof.
func (b *balancer) verifies(proofs ...proof) {
	b.options.outcomes = make(map[string]outcome)
	for i, p := range proofs {
		b.options.outcomes[addressOf(onlyTLS(i + 1).GetClaims().GetServices()[0].GetEndpoints()[0])] = outcome{proof: p}
	}
}

func named(name string) proof { return proof{name: name + ".test"} }

func pinned(digit string) proof {
	return proof{name: "mail.test", pin: "/nodes/node-" + strings.Repeat(digit, 32) + ".pem"}
}

func TestNginxKeepsPlainHTTPUntilItCanVerifyAllNodesAlike(t *testing.T) {
	for name, proofOf := range map[string]func(string) proof{"names": named, "pins": pinned} {
		t.Run(name, func(t *testing.T) {
			b := nginxWithTLS(t)
			b.inherit(web(1), web(2), web(3))
			b.verifies(proofOf("1"), proofOf("2"), proofOf("3"))
			const plain, risk = "443> 1:80 2:80 3:80", "plain_passwords mail-1 mail-2 mail-3"
			b.expect(plain, risk, web(1), web(2), web(3))
			b.verifies(proofOf("1"), proofOf("1"), proofOf("3"), proofOf("4"))
			b.expect(plain, risk, web(1), web(2), web(3))
			b.expect(plain, risk, web(1), web(2), web(3), onlyTLS(4))
			b.verifies(proofOf("1"), proofOf("1"), proofOf("1"))
			b.expect("443> 1:443 2:443 3:443", "", web(1), web(2), web(3))
			b.verifies(proofOf("1"), proofOf("1"), proofOf("3"))
			b.expect("443> 1:443 2:443", "no unverified mail-3", web(1), web(2), web(3))
		})
	}
}

func TestNginxMovesToTLSBesideASpareThatItCannotTry(t *testing.T) {
	b, spare := nginxWithTLS(t), web(2)
	spare.Assignments = nil
	b.inherit(web(1), spare)
	b.verifies(named("mail"))
	b.expect("443> 1:443", "", web(1), spare)
}

func TestNginxKeepsPlainHTTPWhileAnotherServiceMovesToTLS(t *testing.T) {
	b := nginxWithTLS(t)
	both := nodeOf(1, "", "jmap:443+tls", "jmap:80", "webdav:443+tls", "webdav:80")
	b.options.Ports = map[string]uint16{"webdav": 8443}
	b.inherit(both, web(2))
	b.verifies(named("1"), named("2"))
	b.expect("443> 1:80 2:80, 8443> 1:443", "plain_passwords mail-1 mail-2", both, web(2))
}

func TestNginxKeepsTheNameOfEachRequestWhileTheNodesHaveDifferentNames(t *testing.T) {
	b := nginxWithTLS(t)
	b.inherit(onlyTLS(1), onlyTLS(2))
	b.verifies(named("1"), named("2"))
	b.expect("443> 1:443 2:443", "unverified mail-1 mail-2", onlyTLS(1), onlyTLS(2))
	if !regexp.MustCompile(`proxy_ssl_name \$host;\s+proxy_ssl_verify on`).Match(b.options.Last) {
		t.Errorf("the nodes are verified in another way:\n%s", b.options.Last)
	}
	b.verifies(named("mail"), named("mail"))
	b.expect("443> 1:443 2:443", "", onlyTLS(1), onlyTLS(2))
}

func TestNewNodesDoNotOutvoteANodeThatNginxServes(t *testing.T) {
	b := nginxWithTLS(t)
	b.verifies(pinned("9"), pinned("2"), pinned("2"))
	b.expect("443> 1:443", "", web(1))
	b.expect("443> 1:443", "no unverified mail-2 mail-3", web(1), web(2), web(3))
	failed := web(1)
	failed.State = v1.NodeState_NODE_STATE_DOWN
	b.expect("443> 2:443 3:443", "no unverified mail-1", failed, web(2), web(3))
}
