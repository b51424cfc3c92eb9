package members

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
)

// followers are the programs that run for long. Each has begun with only the first member.
type followers struct {
	*fixture
	renderer, verifier *cluster.Process
	rendered           string
	browser            *http.Client
	page               string
	// withContext is the environment of a user whose context a person has written.
	withContext []string
}

func startFollowers(s *fixture) *followers {
	f := &followers{fixture: s, rendered: filepath.Join(s.Dir, "nginx.conf")}
	f.renderer = s.Background("renderer", "endpoint", "render", "--watch", "--format", "nginx", "--out", f.rendered,
		"--allow-one-address", "--allow-plain-passwords")
	f.verifier = s.Background("verifier", "verify", "--watch", "--name", "office", "--interval", "1s", "--patience", "1s",
		"--user", "probe@example.org", "--password-file", s.File("password", "test-word"))

	ui := s.Background("ui", "ui", "--no-browser")
	jar, _ := cookiejar.New(nil) // it never fails
	f.browser = &http.Client{Jar: jar}
	cluster.Until(s.t, bound, "the page is open", func() error {
		link, err := url.Parse(regexp.MustCompile(`http://\S+`).FindString(ui.Output()))
		if err != nil || link.Host == "" {
			return errors.New("no link is printed")
		}
		f.page = "http://" + link.Host
		return ok(f.browser.Get(link.String()))
	})

	home, files := s.t.TempDir(), s.Certs("admin", "ann")
	text := fmt.Sprintf("# ask Ann\ncontexts: [{name: mail, members: [%q], ca: %s, cert: %s, key: %s}]\n", s.Members[0].Address, files.CA, files.Cert, files.Key)
	if err := errors.Join(os.Mkdir(filepath.Join(home, "roster"), 0o700), os.WriteFile(filepath.Join(home, "roster", "config.yaml"), []byte(text), 0o600)); err != nil {
		s.t.Fatal(err)
	}
	f.withContext = []string{"XDG_CONFIG_HOME=" + home}
	return f
}

func ok(response *http.Response, err error) error {
	if err != nil {
		return err
	}
	_ = response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return nil
}

// work checks that each program reaches the cluster now.
func (f *followers) work(when string) {
	f.t.Helper()
	began := time.Now()
	for _, capacity := range []string{"300", "100"} {
		before, _ := os.ReadFile(f.rendered) // at first there may be none
		f.CLI("node", "update", "node-2", "--capacity", capacity).OK(f.t)
		cluster.Until(f.t, bound, when+", the renderer follows a weight", func() error {
			if now, err := os.ReadFile(f.rendered); err != nil || string(now) == string(before) {
				return errors.New("the file has not changed")
			}
			return nil
		})
	}
	cluster.Until(f.t, bound, when+", the verifier reports", func() error {
		var list struct {
			Verifiers []struct {
				ReportTime time.Time `json:"report_time"`
			}
		}
		if err := f.JSON(&list, "verify", "list"); err != nil || len(list.Verifiers) == 0 || list.Verifiers[0].ReportTime.Before(began) {
			return fmt.Errorf("the reports are %v: %w", list, err)
		}
		return nil
	})
	cluster.Until(f.t, bound, when+", the page has a status", func() error {
		request, _ := http.NewRequest(http.MethodPost, f.page+"/roster.v1.ClusterService/GetStatus", strings.NewReader("{}")) // the URL was parsed
		request.Header.Set("Content-Type", "application/json")
		request.Header.Set("Origin", f.page)
		return ok(f.browser.Do(request))
	})
	cluster.RunWith(f.t, f.withContext, "node", "list").OK(f.t)
}

func TestProgramsThatRunForLongOutliveAllMembersThatTheyBeganWith(t *testing.T) {
	require.Long(t)
	s := newFixture(t, 1)
	s.apply("first", "node-[1-2]", "node-[3-4]")
	f := startFollowers(s)
	f.work("with the first member")

	old, next := s.Members[0], s.NewMember("member-2", nil)
	s.Join(next).OK(t)
	next.Start()
	s.Members = append(s.Members, next)
	s.Until(bound, "the new member has a vote", func(status *cluster.Status) error {
		if len(status.Members) != 2 || !status.Members[0].Voter || !status.Members[1].Voter {
			return fmt.Errorf("the members are %v", status.Members)
		}
		return nil
	})
	f.work("with both members")
	time.Sleep(5 * time.Second) // the pace of an operator, in which all programs must learn of the new member
	s.CLI("member", "leave", old.Name, "--yes").OK(t)
	gone(t, old)
	s.Members = s.others(old)
	f.work("with the new member")

	for _, service := range []*cluster.Process{f.renderer, f.verifier} {
		service.Stop()
		service.Start()
	}
	f.work("after a restart")
}
