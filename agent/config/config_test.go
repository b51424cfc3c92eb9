package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	filev1 "roster/proto/roster/file/v1"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

func TestTheReferenceFileIsRead(t *testing.T) {
	src, err := os.ReadFile("testdata/reference.yaml")
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := parseConfig("testdata/reference.yaml", src, nil)
	if err != nil {
		t.Fatal(err)
	}
	if cfg.Node != "mail-1" || cfg.Dir != "testdata/data" || len(cfg.Members) != 3 || cfg.ProbeInterval != 5*time.Second || cfg.Heartbeat != time.Second {
		t.Fatalf("%+v", cfg)
	}
	if cfg.TLS.CA != "testdata/certs/ca.pem" || cfg.TLS.Key != "testdata/certs/agent.key" {
		t.Fatalf("%+v", cfg.TLS)
	}
	c := cfg.Claims
	if c.GetMode() != v1.AgentMode_AGENT_MODE_OBSERVE || cfg.FreezeFile != "/etc/roster/freeze" {
		t.Fatalf("%v %s", c, cfg.FreezeFile)
	}
	if c.GetRegion() != "eu" || c.GetZone() != "eu-1" || c.GetLabels()["egress"] != "yes" || c.GetCapacity() != 200 {
		t.Fatalf("%v", c)
	}
	dovecot := cfg.Daemons[0]
	if len(cfg.Daemons) != 4 || dovecot.GetServices()[0].GetEndpoints()[1].GetProxyProtocol() != v1.ProxyProtocol_PROXY_PROTOCOL_V2 {
		t.Fatalf("%v", cfg.Daemons)
	}
	want := &filev1.ProcessConfig{
		Argv:        []string{"/usr/sbin/dovecot", "-F", "-c", "/etc/roster/dovecot.conf"},
		Env:         map[string]string{"MAIL_HOME": "/srv/mail"},
		Prepare:     []*filev1.Command{{Argv: []string{"/usr/bin/doveconf", "-n", "-c", "/etc/roster/dovecot.conf"}}},
		Apply:       []string{"/usr/local/bin/dovecot-services"},
		Sessions:    []string{"/usr/local/bin/dovecot-sessions"},
		Queue:       []string{"/usr/local/bin/no-queue"},
		EndSessions: []string{"/usr/local/bin/dovecot-kick"},
		Stop:        []string{"/usr/bin/doveadm", "-c", "/etc/roster/dovecot.conf", "stop"},
		StopSignal:  "TERM",
		KillAfter:   durationpb.New(20 * time.Second),
		Adopt:       &filev1.AdoptConfig{PidFile: "/run/dovecot/master.pid"},
	}
	if got := dovecot.GetProcess(); !proto.Equal(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func TestTheExamplesOfTheDocsAreRead(t *testing.T) {
	text, err := os.ReadFile("../../docs/reference/agent-config.md")
	if err != nil {
		t.Fatal(err)
	}
	read := 0
	for _, part := range strings.Split(string(text), "```yaml")[1:] {
		src, _, _ := strings.Cut(part, "```")
		switch {
		case strings.HasPrefix(src, "\nnode:"):
		case strings.HasPrefix(src, "\ndaemons:"):
			src = "node: n\ndir: d\nmembers: [127.0.0.1:7401]" + src
		default:
			continue
		}
		read++
		if !strings.Contains(src, "\nmembers:") { // `roster agent join` stores them
			src += "members: [127.0.0.1:7401]\n"
		}
		if _, err := parseConfig("docs/reference/agent-config.md", []byte(src), nil); err != nil {
			t.Error(err)
		}
	}
	if read != 4 {
		t.Fatalf("%d examples were found", read)
	}
}

// good is a config without mistakes. Each test case changes one part of it.
const good = `node: mail-1
dir: data
members: [127.0.0.1:7401]
daemons:
  - driver: process
    services:
      - name: imap
        endpoints: [{host: 127.0.0.1, port: 143}]
    process: {argv: [/usr/sbin/dovecot, -F]}
    storage: local
`

func TestEachConfigErrorHasAPositionAndAFix(t *testing.T) {
	for _, c := range []struct {
		name, from, to string
		line, column   int
		fault, fix     string // a rule's id or a part of the message; a part of the fix
	}{
		{"misspelt key", "members:", "mebmers:", 3, 1, "T101", "did you mean members?"},
		{"misspelt key of a service", "driver: process", "driven: process", 5, 5, "T101", "did you mean driver?"},
		{"a key of nothing", "dir: data", "dir: data\ncolour: blue", 3, 1, "T101", "the keys are"},
		{"misspelt key in braces", "port: 143", "prot: 143", 8, 39, "T101", "did you mean port?"},
		{"misspelt driver", "driver: process", "driver: proces", 5, 13, "no driver", "did you mean process?"},
		{"misspelt way to speak TLS", "port: 143", "port: 143, tls: startls", 8, 55, "T110", "did you mean starttls?"},
		{"no list", "[127.0.0.1:7401]", "127.0.0.1:7401", 3, 10, "T104", `["127.0.0.1:7401"]`},
		{"no mapping where one is due", "{argv: [/usr/sbin/dovecot, -F]}", "dovecot", 9, 14, "T104", "docs/reference/agent-config.md"},
		{"a list for a value", "dir: data", "dir: [data]", 2, 6, "T104", "docs/reference/agent-config.md"},
		{"a key twice", "dir: data", "node: mail-2", 2, 1, "T103", "one of them"},
		{"no number", "port: 143", "port: imap", 8, 45, "T106", "whole number"},
		{"no time", "dir: data", "dir: data\nprobe_interval: soon", 3, 17, "T108", "90s"},
		{"a negative time", "dir: data", "dir: data\nprobe_interval: -1s", 3, 17, "T108", "never negative"},
		{"second document", "dir: data", "dir: data\n---\nnode: mail-2", 3, 1, "T005", "one file"},
		{"alias without an anchor", "node: mail-1", "node: mail-1\nregion: *n", 2, 9, "T003", "&name"},
		{"no mapping", good, "- imap\n", 1, 1, "T104", "docs/reference/agent-config.md"},
		{"broken YAML", "members: [127.0.0.1:7401]", "members: [127.0.0.1:7401", 4, 8, "T003", "comma"},
		{"no node", "node: mail-1\n", "", 1, 1, "empty", "node-1"},
		{"odd node", "node: mail-1", "node: mail 1", 1, 7, "character", "lower-case"},
		{"no folder", "dir: data\n", "", 1, 1, "no data folder", "dir:"},
		{"no member", "[127.0.0.1:7401]", "[]", 3, 10, "no member", "members:"},
		{"not joined", "members: [127.0.0.1:7401]\n", "", 1, 1, "no member", "roster agent join"},
		{"not joined, with members", "127.0.0.1:7401", "10.0.0.1:7401", 3, 11, "no TLS", "roster agent join"},
		{"member without port", "127.0.0.1:7401", "127.0.0.1", 3, 11, "is not host:port", "127.0.0.1:PORT"},
		{"member elsewhere without TLS", "127.0.0.1:7401", "127.0.0.1:7401, 10.0.0.1:7401", 3, 27, "no TLS", "roster certs"},
		{"half of TLS", "dir: data", "dir: data\ntls: {ca: ca.pem}", 3, 6, "no file", "all of"},
		{"TLS of nothing", "dir: data", "dir: data\ntls: {}", 3, 6, "names no file", "remove `tls`"},
		{"label that is a key", "dir: data", "dir: data\nlabels:\n  zone: a", 4, 3, "is a key of the node", "beside labels"},
		{"smtp", "name: imap", "name: smtp", 7, 15, "two services", "smtp-inbound"},
		{"a queue that nobody counts", "name: imap", "name: smtp-inbound", 9, 14, "nothing counts", "`queue`"},
		{"odd service", "name: imap", "name: IMAP", 7, 15, "capital", "write imap"},
		{"no driver", "driver: process\n    services", "services", 5, 5, "no driver", "driver: process"},
		{"unknown driver", "driver: process\n", "driver: initd\n", 5, 13, "no driver \"initd\"", "builtin, exec"},
		{"no command", "    process: {argv: [/usr/sbin/dovecot, -F]}\n", "", 5, 5, "no `process`", "argv"},
		{"no argv", "{argv: [/usr/sbin/dovecot, -F]}", "{stop_signal: TERM}", 9, 14, "nothing to run", "foreground"},
		{"empty prepare", "{argv: [/usr/sbin/dovecot, -F]}", "{argv: [a], prepare: [[]]}", 9, 36, "nothing to run", "remove it"},
		{"odd signal", "{argv: [/usr/sbin/dovecot, -F]}", "{argv: [a], stop_signal: STOPP}", 9, 39, "no signal", "TERM"},
		{"negative patience", "{argv: [/usr/sbin/dovecot, -F]}", "{argv: [a], kill_after: -1s}", 9, 38, "T108", "never negative"},
		{"command of the builtin driver", "driver: process", "driver: builtin", 9, 14, "does not read it", "remove `process`"},
		{"every address", "host: 127.0.0.1", "host: 0.0.0.0", 8, 28, "every address", "clients dial"},
		{"not a host", "host: 127.0.0.1, ", "", 8, 21, "not a host", "clients dial"},
		{"not a port", "port: 143", "port: 0", 8, 45, "not a port", "65535"},
		{"large port", "port: 143", "port: 65536", 8, 45, "not a port", "65535"},
		{"odd TLS", "port: 143", "port: 143, tls: ssl", 8, 55, "T110", "starttls"},
		{"path of imap", "port: 143", "port: 143, path: /x", 8, 56, "path", "jmap, webdav and exchange"},
		{"one endpoint twice", "[{host: 127.0.0.1, port: 143}]", "[{host: 127.0.0.1, port: 143}, {host: 127.0.0.1, port: 143}]", 8, 51, "already", "of its own"},
		{"one path twice", "endpoints: [{host: 127.0.0.1, port: 143}]\n", "endpoints: [{host: 127.0.0.1, port: 143}]\n      - {name: jmap, endpoints: [{host: 127.0.0.1, port: 80, path: /x}]}\n      - {name: webdav, endpoints: [{host: 127.0.0.1, port: 80, path: /x}]}\n", 10, 36, "already", "path of its own"},
		{"odd mode", "dir: data", "dir: data\nmode: watch", 3, 7, "T110", "act, observe"},
		{"misspelt mode", "dir: data", "dir: data\nmode: obsreve", 3, 7, "T110", "did you mean observe?"},
		{"never_stop of no service", "dir: data", "dir: data\nnever_stop: [imap, jmap]", 3, 20, "no service \"jmap\"", "services of this file"},
		{"never_stop misspelt", "dir: data", "dir: data\nnever_stop: [imaps]", 3, 14, "no service", "did you mean imap?"},
		{"never_stop twice", "dir: data", "dir: data\nnever_stop: [imap, imap]", 3, 20, "twice", "one of them"},
		{"never_stop is not a list", "dir: data", "dir: data\nnever_stop: imap", 3, 13, "T104", "[imap]"},
		{"freeze file is a list", "dir: data", "dir: data\nfreeze_file: [x]", 3, 14, "T104", "docs/reference/agent-config.md"},
		{"misspelt freeze file", "dir: data", "dir: data\nfreezefile: x", 3, 1, "T102", "write freeze_file"},
		{"relative pid file", "{argv: [/usr/sbin/dovecot, -F]}", "{argv: [a], adopt: {pid_file: run/x.pid}}", 9, 44, "not an absolute path", "whole path"},
		{"adopt of nothing", "{argv: [/usr/sbin/dovecot, -F]}", "{argv: [a], adopt: {}}", 9, 33, "names no file", "pid_file"},
		{"misspelt pid file", "{argv: [/usr/sbin/dovecot, -F]}", "{argv: [a], adopt: {pidfile: /x}}", 9, 34, "T102", "write pid_file"},
		{"one service twice", "daemons:", "daemons:\n  - {driver: builtin, services: [{name: imap}]}", 8, 15, "twice", "in one daemon"},
		{"one name twice", "daemons:", "daemons:\n  - {name: process, driver: builtin, services: [{name: pop3}]}", 6, 5, "the name \"process\"", "each a `name`"},
		{"a daemon without services", "daemons:", "daemons:\n  - {driver: builtin}", 5, 5, "no service", "what it can serve"},
		{"the key of earlier versions", "daemons:", "services:", 4, 1, "T101", "daemons"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if !strings.Contains(good, c.from) {
				t.Fatalf("the case changes nothing: %q", c.from)
			}
			path := filepath.Join(t.TempDir(), "agent.yaml")
			_, err := parseConfig(path, []byte(strings.Replace(good, c.from, c.to, 1)), nil)
			var fs strictyaml.Errors
			if !errors.As(err, &fs) {
				t.Fatalf("load: %v", err)
			}
			i := slices.IndexFunc(fs, func(f *strictyaml.Error) bool {
				return (f.Rule == c.fault || strings.Contains(f.Message, c.fault)) && strings.Contains(f.Fix, c.fix)
			})
			if i < 0 {
				t.Fatalf("no fault says %q and %q:\n%v", c.fault, c.fix, err)
			}
			f := fs[i]
			if f.Line != c.line || f.Column != c.column || f.File != path {
				t.Errorf("at %d:%d, want %d:%d:\n%v", f.Line, f.Column, c.line, c.column, f)
			}
			if !strings.HasSuffix(f.Excerpt, "^") || !strings.Contains(f.Error(), fmt.Sprintf("%s:%d:%d: ", path, f.Line, f.Column)) {
				t.Errorf("error: %v", f)
			}
		})
	}
}

func TestAllConfigErrorsAreReportedAtOnce(t *testing.T) {
	_, err := parseConfig("agent.yaml", []byte("members: [10.0.0.1]\ndaemons:\n  - services: [{name: smtp}]\n"), nil)
	var fs strictyaml.Errors
	if !errors.As(err, &fs) || len(fs) < 5 {
		t.Fatalf("load: %v", err)
	}
}

// All mistakes are reported at once, without those that only result from
// another one.
func TestSchemaErrorsAreReportedWithoutFollowUpErrors(t *testing.T) {
	_, err := parseConfig("agent.yaml", []byte(`node: mail-1
dirr: data
mebmers: [127.0.0.1:7401]
regoin: eu
capacity: much
daemons:
  - name: imap
    drivr: process
    services: [{name: imap, endpoints: [{host: 127.0.0.1, prt: 143}]}]
    proces: {argv: [dovecot]}
  - name: SMTP
    driver: builtn
    services: [{name: smtp-inbound, endpoints: [{host: 0.0.0.0, port: 25}]}]
`), nil)
	var fs strictyaml.Errors
	if !errors.As(err, &fs) {
		t.Fatal(err)
	}
	var got []string
	for _, f := range fs {
		fix, _, _ := strings.Cut(f.Fix, "?")
		got = append(got, fmt.Sprintf("%d:%d %s", f.Line, f.Column, fix))
	}
	want := []string{
		"2:1 did you mean dir", "3:1 did you mean members", "4:1 did you mean region", "5:11 write a whole number; docs/reference/agent-config.md has its range",
		"8:5 did you mean driver", "9:59 did you mean port", "10:5 did you mean process",
		"11:11 write smtp", "12:13 did you mean builtin",
		"13:56 give the address that clients dial, not the one that the daemon binds",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatal(diff)
	}
}

func TestAMissingProgramIsReportedWithItsPosition(t *testing.T) {
	dir := t.TempDir()
	notes := filepath.Join(dir, "notes.txt")
	if err := os.WriteFile(notes, []byte("no program"), 0o600); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "agent.yaml")
	load := func(process string) strictyaml.Errors {
		t.Helper()
		src := strings.Replace(good, "    process: {argv: [/usr/sbin/dovecot, -F]}\n", process, 1)
		if err := os.WriteFile(path, []byte(src), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := Load(path)
		var fs strictyaml.Errors
		if err != nil && !errors.As(err, &fs) {
			t.Fatal(err)
		}
		return fs
	}
	if fs := load("    process:\n      argv: [/bin/sh, -c, x]\n      prepare: [[sh, x]]\n      stop: [sh]\n"); fs != nil {
		t.Fatal(fs)
	}
	fs := load("    process:\n" +
		"      argv: [/no/such/daemon, -F]\n" +
		"      prepare:\n        - [sh, -c, x]\n        - [" + notes + "]\n" +
		"      apply: [no-such-program-anywhere]\n" +
		"      queue: [./queue.sh]\n" +
		"      sessions: [" + dir + "]\n" +
		"      stop: [/no/stop]\n")
	want := []string{
		"10:14 /no/such/daemon cannot be run: there is no such file",
		"13:12 " + notes + " cannot be run: it is not an executable file",
		"14:15 no-such-program-anywhere cannot be run: it is not in PATH",
		"15:15 ./queue.sh is a relative path, and commands run in a folder of the agent's",
		"16:18 " + dir + " cannot be run: is a directory",
		"17:14 /no/stop cannot be run: there is no such file",
	}
	var got []string
	for _, f := range fs {
		got = append(got, fmt.Sprintf("%d:%d %s", f.Line, f.Column, f.Message))
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatal(diff)
	}
}

func TestNoFileIsAnErrorThatNamesIt(t *testing.T) {
	if _, err := Load("testdata/none.yaml"); !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
}

func FuzzConfig(f *testing.F) {
	f.Add([]byte(good))
	reference, err := os.ReadFile("testdata/reference.yaml")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(reference)
	f.Add([]byte("node: &a [*a]\n"))
	f.Add([]byte("members: !00\n000000000\n  -000000000000000000000000000000000000000000000000000000000000000"))
	f.Add([]byte(strings.Repeat("[", 1000)))
	f.Add([]byte(strings.Repeat("- ", 1000)))
	f.Add([]byte("daemons: [{services: [{endpoints: [{port: -1}]}]}]\n"))
	f.Fuzz(func(t *testing.T, src []byte) {
		cfg, err := parseConfig("agent.yaml", src, nil)
		if err == nil && cfg.Validate() != nil {
			t.Fatal("read without an error, and not valid")
		}
	})
}

// The packaged config observes, so that installing and starting the agent
// changes nothing.
func TestThePackagedConfigObserves(t *testing.T) {
	src, err := os.ReadFile("../examples/agent.yaml")
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := parseConfig("../examples/agent.yaml", src, nil)
	if err != nil {
		t.Fatal(err)
	}
	if cfg.Claims.GetMode() != v1.AgentMode_AGENT_MODE_OBSERVE || len(cfg.Daemons) == 0 {
		t.Fatalf("%v", cfg)
	}
}
