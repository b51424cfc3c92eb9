package traffic

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/integration/rig/cluster"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	filev1 "roster/proto/roster/file/v1"
)

// httpsCert returns a file with some certificate and its key.
func (s *fixture) httpsCert() string {
	s.t.Helper()
	both, err := os.ReadFile(s.Admin().Cert)
	must(s.t, err)
	return s.File("site.pem", string(both))
}

var browser = &http.Client{Timeout: bound, Transport: &http.Transport{
	DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
}}

// useAll uses each service once. JMAP and WebDAV share the balancer's port, and each server
// would refuse the other's request.
func useAll(ctx context.Context) error { return useAllAt(ctx, netns.Hub) }

func useAllAt(ctx context.Context, host string) error {
	web := func(method, path string, want int) error {
		request, err := http.NewRequestWithContext(ctx, method, "https://"+host+path, nil)
		if err != nil {
			return err
		}
		request.Header.Set("Depth", "0")
		answer, err := browser.Do(request)
		if err != nil {
			return err
		}
		_ = answer.Body.Close()
		if answer.StatusCode != want {
			return fmt.Errorf("%s %s: %s", method, path, answer.Status)
		}
		return nil
	}
	return errors.Join(testmail.Visit(host+":143", "ann"), testmail.SendMail(host+":25", "ann@example.test", "hello"),
		web("PROPFIND", "/dav/", http.StatusMultiStatus), web(http.MethodGet, "/jmap", http.StatusUnauthorized))
}

func (s *fixture) nginxFile() string { return filepath.Join(s.Dir, "nginx.conf") }

// followWithNginx returns the arguments of a renderer that starts and reloads nginx.
func (s *fixture) followWithNginx() []string {
	file := s.nginxFile()
	nginx := fmt.Sprintf("nginx -e %s -g 'pid %s;' -c ", filepath.Join(s.Dir, "nginx.log"), filepath.Join(s.Dir, "nginx.pid"))
	return []string{
		"endpoint", "render", "--format", "nginx", "--out", file, "--watch",
		"--check", nginx + "{file} -t", "--reload", nginx + file + " -s reload || " + nginx + file,
	}
}

func TestNginxFollowsAChangeOfTheModelAndKeepsItsFileWithoutMembers(t *testing.T) {
	require.Long(t)
	require.Nginx(t)
	t.Parallel() // it waits most of the time
	s := newFixture(t)
	if s == nil {
		return
	}
	s.add("a")
	s.add("a")
	s.apply("unified", "{name: all, services: [imap, smtp-inbound, jmap, webdav], all: true}")
	file := s.nginxFile()
	render := s.Background("render", append(s.followWithNginx(), "--bind", netns.Hub, "--https-cert", s.httpsCert(), haproxy.NoHeader, plainToNodes)...)
	cluster.Until(t, bound, "nginx serves", func() error { return useAll(t.Context()) })

	work := repeat(t, time.Second/4, useAll)
	s.apply("split", "{name: mail, services: [imap, smtp-inbound], count: 1}, {name: web, services: [jmap, webdav], count: 1}")
	work.none(t, "during the change")
	var last []byte
	cluster.Until(t, bound, "the file has one node for each service", func() (err error) {
		if last, err = os.ReadFile(file); strings.Count(string(last), "# mail-") != 4 {
			return fmt.Errorf("it is:\n%s", last)
		}
		return err
	})

	s.Members[0].Stop()
	cluster.Until(t, bound, "the command reports that", func() error {
		if !strings.Contains(render.Output(), "level=ERROR") {
			return errors.New("no error yet")
		}
		return nil
	})
	if now, err := os.ReadFile(file); err != nil || string(now) != string(last) || !render.Running() {
		t.Errorf("without members, the command ended, or the file became:\n%s%v", now, err)
	}
	work.none(t, "without members")
}

func TestNginxIsNotReloadedAgainForANodeThatKeepsFailing(t *testing.T) {
	require.Long(t)
	require.Nginx(t)
	t.Parallel() // it waits most of the time
	s := newFixture(t)
	if s == nil {
		return
	}
	often := func(imap, _ *filev1.DaemonConfig) { imap.Check.Interval = durationpb.New(time.Second) }
	flapping := s.add("a", often)
	s.add("a", often)
	s.apply("all", "{name: all, services: [imap], all: true}")
	args, reloads := s.followWithNginx(), s.File("reloads", "")
	args[len(args)-1] = "echo >>" + reloads + "; " + args[len(args)-1]
	s.Background("render", append(args, "--bind", netns.Hub, haproxy.NoHeader)...)
	cluster.Until(t, bound, "nginx serves", func() error { return useIMAP(t.Context()) })
	countReloads := func() int {
		lines, err := os.ReadFile(reloads)
		must(t, err)
		return len(lines)
	}
	becomes := func(verdict string) {
		cluster.Until(t, bound, "mail-1 is "+verdict, func() error {
			var list struct {
				Endpoints []struct{ Node, Verdict string }
			}
			must(t, json.Unmarshal([]byte(s.CLI("endpoint", "list", "-o", "json").OK(t).Stdout), &list))
			if first := list.Endpoints[0]; first.Node != "mail-1" || first.Verdict != verdict {
				return fmt.Errorf("the endpoints are %v", list.Endpoints)
			}
			return nil
		})
	}
	flap := func() {
		fix := flapping.loseStore(t)
		becomes("sick")
		time.Sleep(2 * time.Second) // the renderer gets time for a reload that may not come
		fix()
		becomes("ready")
		time.Sleep(2 * time.Second) // the renderer gets time for a reload that may not come
	}

	for range 3 {
		flap()
	}
	before, work := countReloads(), repeat(t, time.Second/4, useIMAP)
	for range 3 {
		flap()
	}
	work.none(t, "after its third failure")
	t.Logf("the start and the first three failures caused %d reloads", before)
	if further := countReloads() - before; further > 0 {
		t.Errorf("the next three failures caused %d reloads", further)
	}

	s.CLI("node", "retry", "mail-1").OK(t)
	s.Until(bound, "it is steady after a retry", func(status *cluster.Status) error {
		if status.State != "ok" || countReloads() == before {
			return fmt.Errorf("the state is %s, after %d reloads", status.State, countReloads())
		}
		return nil
	})
}
