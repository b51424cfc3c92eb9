package render

import (
	"crypto/tls"
	"maps"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"roster/integration/rig/await"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/testcert"
	v1 "roster/proto/roster/v1"
)

// web returns a node with plain HTTP and TLS.
func web(number int) *v1.Node { return nodeOf(number, "", "jmap:443+tls", "jmap:80") }

func onlyTLS(number int) *v1.Node { return nodeOf(number, "", "jmap:443+tls") }

// nginxWithTLS decrypts the requests of web clients.
func nginxWithTLS(t *testing.T) *balancer {
	return &balancer{t, "nginx", Options{HTTPSCert: "/site.pem", PinFolder: "/nodes"}}
}

// verifies lets the trials of the first nodes pass, each with its proof.
func (b *balancer) verifies(proofs ...proof) {
	b.options.outcomes = make(map[string]outcome)
	for i, p := range proofs {
		b.options.outcomes[addressOf(onlyTLS(i + 1).GetClaims().GetServices()[0].GetEndpoints()[0])] = outcome{proof: p}
	}
}

// selfSigned returns the proof for a new certificate with a subject.
func selfSigned(subject string) proof {
	return pinOf(testcert.New(testcert.Month, subject).Leaf.Raw, "/nodes")
}

func TestNginxKeepsEachNodeWhateverItsCertificate(t *testing.T) {
	b := nginxWithTLS(t)
	b.inherit(web(1), web(2), web(3))
	for _, proofs := range [][]proof{
		{{name: "1.test"}, {name: "2.test"}, {name: "3.test"}},
		{selfSigned("1.test"), selfSigned("2.test"), selfSigned("3.test")},
		{{name: "mail.test"}, {name: "mail.test"}, selfSigned("3.test")},
	} {
		b.verifies(proofs...)
		b.expect("443> 1:443 2:443 3:443", "", web(1), web(2), web(3))
		tried := string(b.options.Last)
		b.verifies()
		if b.expect("443> 1:443 2:443 3:443", "", web(1), web(2), web(3)); string(b.options.Last) != tried {
			t.Errorf("without trials, the file\n%s\nbecomes\n%s", tried, b.options.Last)
		}
	}
}

func TestNginxKeepsPlainHTTPWhileCertificatesLookAlike(t *testing.T) {
	b, one, other := nginxWithTLS(t), selfSigned("mail.test"), selfSigned("mail.test")
	b.inherit(web(1), web(2), web(3))
	b.verifies(one, one, other, one)
	const plain, risk = "443> 1:80 2:80 3:80", "plain_passwords mail-1 mail-2 mail-3"
	b.expect(plain, risk, web(1), web(2), web(3))
	b.expect(plain, "no unverified mail-4, "+risk, web(1), web(2), web(3), onlyTLS(4))
	b.verifies(one, one, one)
	b.expect("443> 1:443 2:443 3:443", "", web(1), web(2), web(3))
	b.verifies(other, one, one)
	b.expect("443> 2:443 3:443", "no unverified mail-1", web(1), web(2), web(3))
}

func TestNginxKeepsPlainHTTPWhileAnotherServiceMovesToTLS(t *testing.T) {
	b := nginxWithTLS(t)
	both := nodeOf(1, "", "jmap:443+tls", "jmap:80", "webdav:443+tls", "webdav:80")
	b.options.Ports = map[string]uint16{"webdav": 8443}
	b.inherit(both, web(2))
	b.verifies(selfSigned("mail.test"), selfSigned("mail.test"))
	b.expect("443> 1:80 2:80, 8443> 1:443", "plain_passwords mail-1 mail-2", both, web(2))
}

func TestNewNodesDoNotOutvoteANodeThatNginxServes(t *testing.T) {
	b, newer := nginxWithTLS(t), selfSigned("mail.test")
	b.verifies(selfSigned("mail.test"), newer, newer)
	b.expect("443> 1:443", "", web(1))
	b.expect("443> 1:443", "no unverified mail-2 mail-3", web(1), web(2), web(3))
	failed := web(1)
	failed.State = v1.NodeState_NODE_STATE_DOWN
	b.expect("443> 2:443 3:443", "no unverified mail-1", failed, web(2), web(3))
}

func TestNginxFindsTheNameOfANodeByEachOfItsAddresses(t *testing.T) {
	b, named := nginxWithTLS(t), onlyTLS(2)
	named.Claims.Services[0].Endpoints[0].Host = "two.test"
	b.options.Host.LookUp = func(string) ([]netip.Addr, bool) {
		return []netip.Addr{netip.MustParseAddr("fd00::2"), netip.MustParseAddr("::ffff:10.0.0.7")}, false
	}
	b.verifies(proof{name: "1.test"})
	b.options.outcomes["two.test:443"] = outcome{proof: proof{name: "2.test"}}
	b.expect("443> 1:443 2:443", "", onlyTLS(1), named)
	for _, line := range []string{`"~(^| )10\.0\.0\.7:443$" 2.test;`, `"~(^| )\[fd00::2\]:443$" 2.test;`} {
		if !strings.Contains(string(b.options.Last), line) {
			t.Errorf("the file lacks %s:\n%s", line, b.options.Last)
		}
	}
}

// keyed returns a self-signed certificate with key ids, as `openssl req -x509` makes one.
func (s *webSite) keyed(name string) testcert.Pair {
	certificate, key := filepath.Join(s.t.TempDir(), "certificate"), filepath.Join(s.t.TempDir(), "key")
	s.must(exec.Command("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
		"-subj", "/CN="+name, "-out", certificate, "-keyout", key).Run())
	pair, err := tls.LoadX509KeyPair(certificate, key)
	s.must(err)
	read := func(path string) string {
		text, err := os.ReadFile(path)
		s.must(err)
		return string(text)
	}
	return testcert.Pair{Certificate: read(certificate), Key: read(key), Leaf: pair.Leaf}
}

// reportingNode returns a node whose agent reports its certificate, or the names in one from the authority.
func (s *webSite) reportingNode(number int, pair testcert.Pair) *v1.Node {
	n := reporting(s.node(number, netns.Hub, pair), pair)
	if reported := n.GetDaemons()[0].GetCertificates()[0]; pair.Leaf.Issuer.CommonName == "root" {
		reported.Names, reported.SelfSigned = pair.Leaf.DNSNames, nil
	}
	return n
}

func TestNginxVerifiesEachNodeByItsOwnCertificate(t *testing.T) {
	require.Real(t)
	require.Nginx(t)
	if _, inside := netns.Enter(t); !inside {
		return
	}
	s := newWebSite(t)
	s.noHeader = true
	pairs := []testcert.Pair{s.issue("1.test"), s.issue("2.test"), testcert.New(testcert.Month, "3.test"), s.keyed("same.test"), s.keyed("same.test")}
	var nodes []*v1.Node
	for i, pair := range pairs {
		nodes = append(nodes, s.reportingNode(i+1, pair))
	}
	// These two are not tried, since their agents are silent. One has the name of a second node, and one an unknown key.
	for i, pair := range []testcert.Pair{pairs[1], testcert.New(testcert.Month, "3.test")} {
		impostor := s.reportingNode(6+i, pair)
		impostor.State, impostor.Daemons[0].Certificates = v1.NodeState_NODE_STATE_DOWN, nil
		nodes = append(nodes, impostor)
	}
	file, err := s.try("nginx", nodes...)
	if s.must(err); len(file.Risks) > 0 {
		t.Errorf("the risks are %v", file.Risks)
	}
	dir := t.TempDir()
	s.must(os.WriteFile(filepath.Join(dir, "nginx.conf"), file.Text, 0o644))
	nginx := exec.Command("nginx", "-e", "stderr", "-g", "daemon off; master_process off; pid "+dir+"/pid;", "-c", dir+"/nginx.conf")
	nginx.Stderr = t.Output()
	s.must(nginx.Start())
	t.Cleanup(func() { _, _ = nginx.Process.Kill(), nginx.Wait() })

	const url = "https://" + webBalancer + "/jmap"
	await.True(t, patience, "nginx answers", func() bool { return strings.HasPrefix(s.get(url, false), "HTTP/") })
	answers := make(map[string]bool)
	for range 3 * len(nodes) {
		from, _, _ := strings.Cut(strings.TrimPrefix(s.get(url, false), "HTTP/1 "), " true ")
		answers[from] = true
	}
	if !maps.Equal(answers, map[string]bool{"1": true, "2": true, "3": true, "4": true, "5": true}) {
		t.Errorf("the answers are from %v", answers)
	}
}
