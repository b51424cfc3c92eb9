package traffic

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/config"
	"roster/integration/rig/cluster"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/testcert"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// apacheWithTLS adds a port with TLS. Each answer names the node, and says whether the request had TLS.
const apacheWithTLS = `
LoadModule ssl_module /usr/lib/apache2/modules/mod_ssl.so
LoadModule headers_module /usr/lib/apache2/modules/mod_headers.so
Header always set Way "expr=%s %%{HTTPS}"
Listen 8443
<VirtualHost *:8443>
  SSLEngine on
  SSLCertificateFile %s
  SSLCertificateKeyFile %s
</VirtualHost>
`

// addWebNode starts a node with Apache, whose agent is a program. Its own self-signed certificate is at a port
// that the agent does not know.
func (s *fixture) addWebNode(id, program string) *cluster.Agent {
	s.t.Helper()
	node, dir := s.AddHost(id), filepath.Join(s.Dir, id+"-dav")
	must(s.t, os.MkdirAll(filepath.Join(dir, "dav"), 0o755))
	certificate, key := testcert.New(testcert.Month, id+".test").Write(dir)
	file := s.File(id+"-apache.conf", strings.ReplaceAll(apacheConfig, "DIR", dir)+fmt.Sprintf(apacheWithTLS, id, certificate, key))
	node.Balancer = &filev1.BalancerConfig{Listen: node.Host + ":7410", Allow: []string{netns.Hub}}
	node.Daemons = []*filev1.DaemonConfig{{
		Name: "apache", Driver: "process", Storage: "nfs",
		Process:  &filev1.ProcessConfig{Argv: []string{"apache2", "-D", "FOREGROUND", "-f", file}},
		Services: []*filev1.ServiceConfig{{Name: "webdav", Endpoints: []*filev1.EndpointConfig{{Host: node.Host, Port: 8081, Path: "/dav/"}}}},
	}}
	node.Within = func(argv ...string) []string { return s.Hosts[id].Argv(append([]string{program}, argv[1:]...)...) }
	return s.StartAgents(bound, node)[0]
}

// addTLSEndpoint does on one node what status asks for.
func (s *fixture) addTLSEndpoint(agent *cluster.Agent) {
	s.t.Helper()
	file, err := config.ReadFile(agent.Config)
	must(s.t, err)
	next := proto.CloneOf(file.Content)
	webdav := next.GetDaemons()[0].GetServices()[0]
	webdav.Endpoints = append(webdav.Endpoints, &filev1.EndpointConfig{Host: agent.Node.Host, Port: 8443, Path: "/dav/", Tls: v1.Tls_TLS_IMPLICIT})
	must(s.t, file.Replace(next))
	agent.Stop()
	agent.Start()
}

// wayOfRequest returns the header of apacheWithTLS for one request to the balancer.
func wayOfRequest(ctx context.Context) (string, error) {
	request, err := http.NewRequestWithContext(ctx, "PROPFIND", "https://"+netns.Hub+"/dav/", nil)
	if err != nil {
		return "", err
	}
	request.Header.Set("Depth", "0")
	answer, err := browser.Do(request)
	if err != nil {
		return "", err
	}
	_ = answer.Body.Close()
	if answer.StatusCode != http.StatusMultiStatus {
		return "", errors.New(answer.Status)
	}
	return answer.Header.Get("Way"), nil
}

// awaitWays waits until a row of requests takes all of these ways, and no other.
func (s *fixture) awaitWays(want ...string) {
	s.t.Helper()
	cluster.Until(s.t, bound, fmt.Sprint("the requests reach ", want), func() error {
		var got []string
		for range 10 {
			way, err := wayOfRequest(s.t.Context())
			if err != nil {
				return err
			}
			got = append(got, way)
		}
		if slices.Sort(got); !slices.Equal(slices.Compact(got), want) {
			return fmt.Errorf("they reach %v", got)
		}
		return nil
	})
}

func TestPlainWebPasswordsOfTheLastReleasePassAndPageUntilThePrintedFix(t *testing.T) {
	require.Long(t)
	require.Nginx(t)
	t.Parallel() // it waits most of the time
	for _, format := range []string{"haproxy", "nginx"} {
		t.Run(format, func(t *testing.T) {
			if s := newFixture(t); s != nil {
				s.upgradeWeb(format)
			}
		})
	}
}

func (s *fixture) upgradeWeb(format string) {
	t := s.t
	released, _ := cluster.Release(t, "../..", "0.5.0")
	installed := filepath.Join(s.Dir, "installed-roster")
	must(t, os.Symlink(released, installed))
	agents := []*cluster.Agent{s.addWebNode("mail-1", installed), s.addWebNode("mail-2", installed)}
	s.apply("web", "{name: all, services: [webdav], all: true}")
	var renderer *cluster.Process
	render := func(name string, args ...string) *cluster.Process {
		renderer = s.BackgroundOf(installed, name, args...)
		return renderer
	}
	flags := []string{"--bind", netns.Hub, "--name", "lb", "--https-cert", s.httpsCert()}
	if format == "haproxy" {
		haproxy.Follow(t, render, haproxy.AsRendered, flags...)
	} else {
		render("render", append(s.followWithNginx(), flags...)...)
	}
	s.awaitWays("mail-1 off", "mail-2 off")

	work := repeat(t, time.Second/10, func(ctx context.Context) error {
		_, err := wayOfRequest(ctx)
		return err
	})
	must(t, errors.Join(os.Remove(installed), os.Symlink(cluster.Binary(t), installed)))
	for _, p := range []*cluster.Process{renderer, agents[0].Process, agents[1].Process} {
		p.Stop()
		p.Start()
	}
	s.AwaitUnsafe(bound, reasons.BalancerSendsPlain, "tls: implicit")
	work.none(t, "during the upgrade")

	for _, agent := range agents {
		s.addTLSEndpoint(agent)
		work.none(t, "during the fix of "+agent.Node.ID)
	}
	s.awaitWays("mail-1 on", "mail-2 on")
	s.Until(bound, "status is OK", func(status *cluster.Status) error {
		if status.State != "ok" {
			return errors.New(status.Sentences.String())
		}
		return nil
	})
	work.none(t, "after the fix")
}
