package auth

import (
	"context"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"roster/client/identity"
)

// ours are the packages whose services a member serves.
var ours = []protoreflect.FullName{"roster.v1", "roster.peer.v1"}

// declared lists the methods of every service in the .proto files.
func declared(t *testing.T) []string {
	t.Helper()
	var out []string
	protoregistry.GlobalFiles.RangeFiles(func(file protoreflect.FileDescriptor) bool {
		if !strings.HasPrefix(string(file.Package()), "roster.") {
			return true
		}
		services := file.Services()
		for i := range services.Len() {
			if !slices.Contains(ours, file.Package()) {
				t.Errorf("%s has a service, and this test does not know the package", file.Path())
			}
			methods := services.Get(i).Methods()
			for j := range methods.Len() {
				out = append(out, "/"+string(services.Get(i).FullName())+"/"+string(methods.Get(j).Name()))
			}
		}
		return true
	})
	if len(out) < 30 {
		t.Fatalf("only %d methods are known", len(out))
	}
	return out
}

func TestEveryMethodIsInTheTableAndNothingElseIs(t *testing.T) {
	methods := declared(t)
	for _, m := range methods {
		roles, ok := table[m]
		if !ok || len(roles) == 0 {
			t.Errorf("%s has no roles: add it to the table", m)
		}
	}
	for m := range table {
		if strings.HasPrefix(m, "/roster.") && !slices.Contains(methods, m) {
			t.Errorf("%s is in the table and does not exist", m)
		}
	}
}

// verbs are the first words in the names of methods that change nothing.
var verbs = []string{"Get", "List", "Watch", "Plan", "Diff", "Check", "Simulate", "Survive", "Explain", "Compare"}

// forAdmins are the public methods that only an admin may call.
var forAdmins = []string{"CreateUser", "RevokeCertificates", "CreateToken", "RevokeToken", "RotateAuthority", "ExportAuthority", "ApplyTopology", "JoinMember", "RemoveMember", "SaveSnapshot", "ConfirmBackup", "GetProcess"}

func TestRolesMayCallWhatTheyShould(t *testing.T) {
	for _, m := range declared(t) {
		name := m[strings.LastIndexByte(m, '/')+1:]
		reads := slices.ContainsFunc(verbs, func(v string) bool { return strings.HasPrefix(name, v) }) && !slices.Contains(forAdmins, name)
		public := !strings.HasPrefix(m, "/roster.peer.") && name != "Session"
		if name == "Join" || name == "RenewCertificate" {
			for _, role := range identity.Roles() {
				if err := CheckRole(m, identity.Identity{Cluster: "c", Role: role, Name: "x"}); err != nil {
					t.Errorf("%s calls %s: %v", role, m, err)
				}
			}
			continue
		}
		want := map[identity.Role]bool{
			identity.Agent:    name == "Session",
			identity.Member:   strings.HasPrefix(m, "/roster.peer.") || reads || name == "JoinMember" || name == "CreateUser",
			identity.Viewer:   public && reads,
			identity.Operator: public && !slices.Contains(forAdmins, name),
			identity.Admin:    public,
			"":                false, "user": false,
		}
		if name == "ReportRenderer" || name == "ReportAddresses" || name == "ReportVerifier" { // their hosts have only a viewer's certificate
			want[identity.Viewer], want[identity.Member] = true, false
		}
		for role, may := range want {
			if err := CheckRole(m, identity.Identity{Cluster: "c", Role: role, Name: "x"}); err == nil != may {
				t.Errorf("%q calls %s: %v, want allowed: %v", role, m, err, may)
			}
		}
	}
}

func TestANameThatIsNotExactlyInTheTableIsDenied(t *testing.T) {
	for _, m := range []string{
		"", "/", "roster.v1.NodeService/GetNode", "//roster.v1.NodeService/GetNode", "/roster.v1.NodeService/getnode",
		"/roster.v1.NodeService/GetNode/", "/roster.v1.NodeService/", "/roster.v1.NodeService/*", "/roster.v1.NodeService/GetNode ",
		"/roster.v1.NodeService%2FGetNode", "/roster.v2.NodeService/GetNode", "/grpc.channelz.v1.Channelz/GetServers",
	} {
		for _, role := range identity.Roles() {
			if err := CheckRole(m, identity.Identity{Cluster: "c", Role: role, Name: "x"}); err == nil {
				t.Errorf("%s may call %q", role, m)
			}
		}
	}
}

// The web page offers only what its caller may do.
func TestAllowedCallsFollowTheRole(t *testing.T) {
	const read, pause, apply = "ClusterService/GetStatus", "RolloutService/PauseRollout", "TopologyService/ApplyTopology"
	for _, c := range []struct {
		who  caller
		want []string
	}{
		{caller{identity: identity.Identity{Role: identity.Viewer}, proven: true}, []string{read}},
		{caller{identity: identity.Identity{Role: identity.Operator}, proven: true}, []string{read, pause}},
		{caller{identity: identity.Identity{Role: identity.Admin}, proven: true}, []string{read, pause, apply}},
		{caller{}, []string{read, pause, apply}},
	} {
		allowed := AllowedCalls(context.WithValue(t.Context(), callerKey{}, c.who))
		for _, call := range []string{read, pause, apply} {
			if have, want := slices.Contains(allowed, call), slices.Contains(c.want, call); have != want {
				t.Errorf("%s, %s: %v, want %v", c.who.identity.Role, call, have, want)
			}
		}
	}
}
