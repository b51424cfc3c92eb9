package server

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"math/big"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/emptypb"

	"roster/client"
	"roster/client/identity"
	"roster/server/trust/auth"
)

// method is a method of a service in the .proto files.
type method struct {
	name    string // the full name with its slashes
	streams bool
}

func everyMethod(t *testing.T) (all []method) {
	t.Helper()
	protoregistry.GlobalFiles.RangeFiles(func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for j := range service.Methods().Len() {
				if m := service.Methods().Get(j); strings.HasPrefix(string(file.Package()), "roster.") {
					all = append(all, method{"/" + string(service.FullName()) + "/" + string(m.Name()), m.IsStreamingClient() || m.IsStreamingServer()})
				}
			}
		}
		return true
	})
	if len(all) < 60 {
		t.Fatalf("only %d methods are known", len(all))
	}
	return all
}

// try calls a method with an empty request.
func (m method) try(ctx context.Context, conn *grpc.ClientConn) error {
	if !m.streams {
		return conn.Invoke(ctx, m.name, &emptypb.Empty{}, &emptypb.Empty{})
	}
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, m.name)
	if err != nil {
		return err
	}
	_ = stream.SendMsg(&emptypb.Empty{}) // RecvMsg returns the reason
	_ = stream.CloseSend()
	return stream.RecvMsg(&emptypb.Empty{})
}

// dialAs returns a gRPC connection and an HTTP client that show a certificate and check
// nothing.
func dialAs(t *testing.T, r *testMember, certificates ...tls.Certificate) (*grpc.ClientConn, *http.Client) {
	t.Helper()
	settings := &tls.Config{InsecureSkipVerify: true, Certificates: certificates}
	conn, err := grpc.NewClient("passthrough:///"+r.address, grpc.WithTransportCredentials(credentials.NewTLS(settings)))
	if err != nil {
		t.Fatal(err)
	}
	transport := &http.Transport{TLSClientConfig: settings}
	t.Cleanup(func() { _ = conn.Close(); transport.CloseIdleConnections() })
	return conn, &http.Client{Transport: transport}
}

// post calls a method at the HTTP port. It returns the HTTP status, or 0 if the connection
// was refused.
func post(t *testing.T, g *group, as *http.Client, r *testMember, path string) int {
	t.Helper()
	request, err := http.NewRequestWithContext(g.within(), http.MethodPost, "https://"+r.member.HTTPAddress()+path, strings.NewReader("{}"))
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Content-Type", "application/json")
	answer, err := as.Do(request)
	if err != nil {
		return 0
	}
	_ = answer.Body.Close() // only the status counts
	return answer.StatusCode
}

// onHTTP reports whether the HTTP port has a method.
func (m method) onHTTP() bool {
	return !strings.HasPrefix(m.name, "/roster.peer.") && !strings.Contains(m.name, ".AgentService/") && !strings.Contains(m.name, ".CertificateService/")
}

func TestEachPortRefusesEachMethodToTheRolesThatMayNotCallIt(t *testing.T) {
	t.Parallel() // it waits most of the time
	g := startGroup(t, 1, certificatesOf(t, testCluster))
	r := g.leader()
	for role, name := range map[identity.Role]string{
		identity.Viewer: "viewer", identity.Operator: "operator", identity.Admin: "ann", identity.Agent: "node-1", identity.Member: "m1",
	} {
		files := g.files(name)
		pair, err := tls.LoadX509KeyPair(files.Cert, files.Key)
		if err != nil {
			t.Fatal(err)
		}
		conn, browser := dialAs(t, r, pair)
		for _, m := range everyMethod(t) {
			may := auth.CheckRole(m.name, identity.Identity{Cluster: testCluster, Role: role, Name: name}) == nil
			if may && m.streams {
				continue // it would wait for a change
			}
			if err := m.try(g.within(), conn); may == (client.Reason(err) == "WRONG_ROLE" && strings.Contains(client.Sentence(err), "its role is")) {
				t.Errorf("%s calls %s: %v, want allowed: %v", role, m.name, err, may)
			}
			if !m.onHTTP() {
				if code := post(t, g, browser, r, m.name); code != http.StatusNotFound && code != http.StatusForbidden {
					t.Errorf("%s calls %s over HTTP: %d", role, m.name, code)
				}
			} else if code := post(t, g, browser, r, m.name); may == (code == http.StatusForbidden) {
				t.Errorf("%s calls %s over HTTP: %d, want allowed: %v", role, m.name, code, may)
			}
		}
		if err := knock(t, files, r.raft); (err == nil) != (role == identity.Member) {
			t.Errorf("%s on the Raft port: %v", role, err)
		}
	}
}

// wrongCertificate issues a certificate that Roster itself would not issue.
func wrongCertificate(t *testing.T, a *identity.Authority, uris ...string) tls.Certificate {
	t.Helper()
	der, pkcs8, err := a.Encode()
	if err != nil {
		t.Fatal(err)
	}
	parent, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	signer, err := x509.ParsePKCS8PrivateKey(pkcs8)
	if err != nil {
		t.Fatal(err)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(7), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	for _, uri := range uris {
		u, err := url.Parse(uri)
		if err != nil {
			t.Fatal(err)
		}
		template.URIs = append(template.URIs, u)
	}
	raw, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{raw}, PrivateKey: key}
}

func TestEachPortRefusesEachKindOfWrongCertificate(t *testing.T) {
	t.Parallel() // it waits most of the time
	authority, err := identity.NewAuthority(testCluster, 0)
	if err != nil {
		t.Fatal(err)
	}
	g := startGroup(t, 1, certificatesFrom(t, authority))
	r := g.leader()
	issue := func(from *identity.Authority, role identity.Role, name string, with identity.Issue) tls.Certificate {
		issued, err := from.Issue(role, name, with)
		if err != nil {
			t.Fatal(err)
		}
		pair, err := tls.X509KeyPair(issued.CertPEM, issued.KeyPEM)
		if err != nil {
			t.Fatal(err)
		}
		return pair
	}
	another := func(cluster string) *identity.Authority {
		a, err := identity.NewAuthority(cluster, 0)
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	g.revoke("ben", "user/revoked")
	g.revoke("ben", "member/revoked")
	for _, role := range []identity.Role{identity.Admin, identity.Member} {
		for kind, certificates := range map[string][]tls.Certificate{
			"none":                 nil,
			"of another cluster":   {issue(another("other"), role, "x", identity.Issue{})},
			"of another authority": {issue(another(testCluster), role, "x", identity.Issue{})},
			"expired":              {issue(authority, role, "x", identity.Issue{NotBefore: time.Now().Add(-2 * time.Hour), Validity: time.Hour})},
			"not valid yet":        {issue(authority, role, "x", identity.Issue{NotBefore: time.Now().Add(time.Hour)})},
			"without a URI":        {wrongCertificate(t, authority)},
			"with two URIs":        {wrongCertificate(t, authority, "roster://test/"+string(role)+"/x", "roster://test/"+string(role)+"/y")},
			"with an unknown role": {wrongCertificate(t, authority, "roster://test/user/x")},
			"revoked":              {issue(authority, role, "revoked", identity.Issue{})},
		} {
			conn, browser := dialAs(t, r, certificates...)
			for _, m := range everyMethod(t) {
				if err := m.try(g.within(), conn); status.Code(err) != codes.Unavailable && status.Code(err) != codes.Unauthenticated {
					t.Errorf("%s certificate %s calls %s: %v", role, kind, m.name, err)
				}
			}
			if code := post(t, g, browser, r, "/roster.v1.NodeService/ListNodes"); code != 0 && code != http.StatusUnauthorized {
				t.Errorf("%s certificate %s at the HTTP port: %d", role, kind, code)
			}
			settings := &tls.Config{InsecureSkipVerify: true, Certificates: certificates}
			if answer, err := greetWith(settings, r.raft, r.member.machine.State().Cluster(), "x"); err == nil && !strings.HasPrefix(answer, "refused ") {
				t.Errorf("%s certificate %s at the Raft port: %q", role, kind, answer)
			}
		}
	}
}
