package render

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	v1 "roster/proto/roster/v1"
)

// portFormat is a format, with the text that comes before the balancer's port in its files.
type portFormat struct {
	format  Format
	options Options
	before  string
}

func portFormats(t *testing.T) map[string]portFormat {
	own, err := Template("own", []byte("{{range .Listeners}}{{.Backend.Name}} at {{.Port}}\n{{range .Backend.Servers}}  to {{.Address}}\n{{end}}{{end}}"))
	if err != nil {
		t.Fatal(err)
	}
	return map[string]portFormat{
		"haproxy":  {Named("haproxy"), allowing(Options{}), "bind 0.0.0.0:"},
		"fragment": {Named("haproxy"), allowing(Options{Fragment: true, Bind: []string{"::"}}), "bind [::]:"},
		"nginx":    {Named("nginx"), allowing(Options{}), "listen 0.0.0.0:"},
		"template": {own, Options{}, "xmpp at "},
	}
}

func (f portFormat) has(file File, port string) bool {
	return strings.Contains(string(file.Text), f.before+port)
}

func warnsOfPorts(file File) bool {
	return slices.ContainsFunc(file.Notes, func(n Note) bool { return n.Kind == DifferentPorts })
}

// chat returns the backends of nodes that have one endpoint of xmpp each. The first one also has imap.
func chat(ports ...string) *v1.Traffic {
	nodes := []*v1.Node{nodeOf(1, "", "imap:143", "xmpp:"+ports[0])}
	for i, port := range ports[1:] {
		nodes = append(nodes, nodeOf(i+2, "", "xmpp:"+port))
	}
	return inputOf(nodes...)
}

func TestThePortOfTheLastFileStaysWhileTheNodesDisagree(t *testing.T) {
	steps := []struct {
		what  string
		in    *v1.Traffic
		ports map[string]uint16
		want  string
		warns bool
	}{
		{"there is no last file", chat("5221", "5223+free", "5223+free"), nil, "5223", true},
		{"the spares are removed", chat("5221"), nil, "5221", false},
		{"two spares join", chat("5221", "5222+free", "5222+free"), nil, "5221", true},
		{"the spares take over", chat("5221+free", "5222", "5222"), nil, "5221", true},
		{"the operator chooses", chat("5221", "5222", "5222", "5223"), map[string]uint16{"xmpp": 5223}, "5223", false},
		{"the flag is removed", chat("5221", "5222", "5222", "5223"), nil, "5223", true},
		{"the nodes agree", chat("5222", "5222", "5222"), nil, "5222", false},
	}
	for name, f := range portFormats(t) {
		for _, step := range steps {
			f.options.Ports = step.ports
			file, err := f.format(step.in, f.options)
			if err != nil || !f.has(file, step.want) || warnsOfPorts(file) != step.warns {
				t.Fatalf("%s, when %s: want port %s, and a warning: %v; got %v, %v\n%s", name, step.what, step.want, step.warns, file.Notes, err, file.Text)
			}
			f.options.Last = file.Text
			if again, _ := f.format(step.in, f.options); string(again.Text) != string(file.Text) {
				t.Errorf("%s, when %s: the second run changes the file to\n%s", name, step.what, again.Text)
			}
		}
	}
}

func TestTheWarningNamesEachPortWithItsNodes(t *testing.T) {
	file, err := Named("nginx")(chat("5221", "5222+free", "5222+free"), allowing(Options{}))
	if err != nil || len(file.Notes) != 1 {
		t.Fatal(file.Notes, err)
	}
	for _, want := range []string{"5221 on mail-1;", "5222 on mail-2, mail-3", "--port xmpp=PORT"} {
		if !strings.Contains(file.Notes[0].Text, want) {
			t.Errorf("%q lacks %q", file.Notes[0].Text, want)
		}
	}
}

func TestATemplateWithoutListenersGetsNoWarningOfPorts(t *testing.T) {
	format, err := Template("own", []byte("{{range .Backends}}{{range .Servers}}{{.Address}}\n{{end}}{{end}}"))
	if err != nil {
		t.Fatal(err)
	}
	if file, err := format(chat("5221", "5222"), Options{}); err != nil || warnsOfPorts(file) {
		t.Error(file.Notes, err)
	}
}

func TestAPortStaysWhenItsBackendGetsAnotherName(t *testing.T) {
	first, err := Named("haproxy")(inputOf(nodeOf(1, "a", "xmpp:5221")), Options{})
	if err != nil {
		t.Fatal(err)
	}
	in := inputOf(nodeOf(1, "a", "xmpp:5221"), nodeOf(2, "a", "xmpp:5222"), nodeOf(3, "a", "xmpp:5222"), nodeOf(4, "b", "xmpp:5300"))
	file, err := Named("haproxy")(in, Options{Last: first.Text})
	if ports := readLastFile(file.Text).ports(); err != nil || ports["xmpp-pool-a"] != 5221 || ports["xmpp-pool-b"] != 5300 {
		t.Error(ports, err)
	}
}

// backendsOf is a member that serves only GetBackends.
type backendsOf func() *v1.Traffic

func (b backendsOf) Invoke(_ context.Context, _ string, _, reply any, _ ...grpc.CallOption) error {
	reply.(*v1.GetBackendsResponse).Traffic = b()
	return nil
}

func (backendsOf) NewStream(context.Context, *grpc.StreamDesc, string, ...grpc.CallOption) (grpc.ClientStream, error) {
	return nil, status.Error(codes.Unimplemented, "")
}

func TestAWatchKeepsThePortAlsoAfterItsRestart(t *testing.T) {
	for name, f := range portFormats(t) {
		synctest.Test(t, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "lb.cfg")
			watch := func(states ...*v1.Traffic) {
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				r := Renderer{Format: f.format, Options: f.options, Path: path, Limit: context.WithCancel}
				r.Watch(ctx, backendsOf(func() *v1.Traffic { return states[0] }), func(file File, err error) {
					if err != nil || !f.has(file, "5221") || os.WriteFile(path, file.Text, 0o600) != nil {
						t.Errorf("%s: %v\n%s", name, err, file.Text)
					}
					if len(states) == 1 {
						stop()
					} else {
						states = states[1:]
					}
				})
			}
			outvoted := chat("5221", "5222+free", "5222+free")
			watch(chat("5221"), outvoted)
			watch(outvoted)
		})
	}
}
