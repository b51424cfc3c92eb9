package users

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
)

// consolePort exists only in the test's own network.
const consolePort = ":7000"

// serveConsole runs on each host, since the test cannot enter a guest with its own kernel.
func serveConsole() error {
	mux := http.NewServeMux()
	mux.HandleFunc("/open", func(w http.ResponseWriter, _ *http.Request) { listOpenHomes(w) })
	mux.HandleFunc("/sh", func(w http.ResponseWriter, r *http.Request) {
		script, _ := io.ReadAll(r.Body)
		cmd := exec.Command("bash", "-e", "-o", "pipefail", "-c", string(script))
		cmd.Dir, cmd.Env = "/root", []string{"HOME=/root", "PATH=/usr/local/bin:/usr/sbin:/usr/bin"}
		out, err := cmd.CombinedOutput()
		if err != nil {
			w.WriteHeader(http.StatusInternalServerError)
		}
		_, _ = w.Write(out)
	})
	return http.ListenAndServe(consolePort, mux)
}

// listOpenHomes prints "USER PROCESS" for each file or folder in a home that a mail process has open.
func listOpenHomes(w io.Writer) {
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, process := range processes {
		program, _ := os.Readlink(process + "/exe")
		name := filepath.Base(program)
		if !strings.Contains(" imap pop3 lmtp indexer-worker doveadm doveadm-server ", " "+name+" ") {
			continue
		}
		links, _ := filepath.Glob(process + "/fd/*")
		for _, link := range append([]string{process + "/cwd"}, links...) {
			path, _ := os.Readlink(link)
			if rest, ok := strings.CutPrefix(path, mailRoot+"/"); ok {
				user, _, _ := strings.Cut(rest, "/")
				fmt.Fprintf(w, "%s %s[%s]\n", user, name, filepath.Base(process))
				break
			}
		}
	}
}

// host is a container or a guest.
type host struct {
	t             *testing.T
	name, address string
	// powerOff returns when nothing runs on the host.
	powerOff func()
	// reboot returns when the host is up again. A guest may be off before.
	reboot func()
}

var consoleClient = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

func (h *host) ask(limit time.Duration, path, body string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+h.address+consolePort+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	answer, err := consoleClient.Do(request)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	out, err := io.ReadAll(answer.Body)
	if answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("this failed on %s: %s\n%s", h.name, body, out)
	}
	return string(out), err
}

func (h *host) try(script string) (string, error) { return h.ask(bound, "/sh", script) }

// sh runs commands as root. They must succeed.
func (h *host) sh(script string) string {
	h.t.Helper()
	out, err := h.try(script)
	must(h.t, err)
	return out
}

// until repeats commands until they succeed.
func (h *host) until(script string) {
	h.t.Helper()
	cluster.Until(h.t, bound/3, "a command succeeds on "+h.name, func() error {
		_, err := h.try(script)
		return err
	})
}

func (h *host) write(path, text string) {
	h.t.Helper()
	h.sh("mkdir -p " + filepath.Dir(path) + "; : >" + path)
	h.addTo(path, text)
}

func (h *host) addTo(path, text string) {
	h.t.Helper()
	h.sh("cat >>" + path + " <<'END-OF-FILE'\n" + strings.TrimSuffix(text, "\n") + "\nEND-OF-FILE")
}
