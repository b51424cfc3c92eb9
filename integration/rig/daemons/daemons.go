// Package daemons prepares real mail daemons from Debian's packages for tests. Each
// node and service has one folder with its own configuration. An Instance also has the
// commands with which the process driver runs the daemon. The package owns the
// templates. It must not know members or topologies, and it does not start daemons.
// Many goroutines may use an Instance at the same time.
//
// These daemons have the users of integration/rig/platform. Use that package for whole hosts.
package daemons

import (
	"bytes"
	"embed"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"text/template"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/integration/rig/accounts"
	"roster/integration/rig/require"
	"roster/internal/mail/service"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

//go:embed templates
var templates embed.FS

// Password is the password of every mailbox.
const Password = accounts.Password

// Instance is one daemon of one node.
type Instance struct {
	// Service is imap, smtp-inbound or smtp-outbound.
	Service string
	// Name is different for each instance on a host.
	Name string
	// Dir has its configuration, queue and mail.
	Dir  string
	Host string
	Port int
	// Command tells the process driver how to run the daemon.
	Command *filev1.ProcessConfig
}

// Config returns the daemon's entry in the agent's config, for the process driver. Each daemon with mailboxes
// claims the same store, so that it may replace another one.
func (i *Instance) Config() *filev1.DaemonConfig {
	config := &filev1.DaemonConfig{
		Name: i.Service, Driver: "process", Process: i.Command,
		Services: []*filev1.ServiceConfig{{
			Name: i.Service, Endpoints: []*filev1.EndpointConfig{{Host: i.Host, Port: uint32(i.Port), Tls: v1.Tls_TLS_NONE}},
		}},
	}
	if service.Of(i.Service).HasMailboxes() {
		config.Storage = "nfs-1"
	}
	return config
}

// values are the inputs of the templates.
type values struct {
	*Instance
	UID, GID string
	Draining bool
	// Next is the server to which an outbound server sends all mail.
	Next string
}

// Dovecot prepares an IMAP server in the folder dir, which it creates.
func Dovecot(dir, name, host string, port int) (*Instance, error) {
	i := &Instance{Service: "imap", Name: name, Dir: dir, Host: host, Port: port}
	config := filepath.Join(dir, "dovecot.conf")
	i.Command = &filev1.ProcessConfig{
		Argv: []string{"dovecot", "-F", "-c", config},
		// A drain closes the port at once, and sessions continue. A reload opens the
		// port again.
		Apply:      []string{filepath.Join(dir, "control.sh"), "apply"},
		StopSignal: "TERM",
		KillAfter:  durationpb.New(3 * time.Second),
	}
	nobody, err := lookUp("nobody")
	if err != nil {
		return nil, err
	}
	if err := i.folders(map[string]*owner{"mail": nobody, "run": nil, "state": nil}); err != nil {
		return nil, err
	}
	if err := accounts.WriteSQLite(dir, dir); err != nil {
		return nil, err
	}
	if err := i.write("templates/control.sh", "control.sh", 0o755, values{Instance: i}); err != nil {
		return nil, err
	}
	return i, i.write("templates/dovecot.conf", "dovecot.conf", 0o644, values{Instance: i})
}

// Scripts returns the config for the exec driver, which runs the same Dovecot with an
// operator's scripts.
func (i *Instance) Scripts() *filev1.ExecConfig {
	control := func(verb string) []string { return []string{filepath.Join(i.Dir, "control.sh"), verb} }
	return &filev1.ExecConfig{Start: control("start"), Stop: control("stop"), Status: control("status"), Apply: control("apply"), Sessions: control("sessions")}
}

// Postfix prepares an SMTP server in the folder dir, which it creates. The server
// accepts mail for the users of example.test.
func Postfix(dir, name, host string, port int) (*Instance, error) {
	i := &Instance{Service: "smtp-inbound", Name: name, Dir: dir, Host: host, Port: port}
	i.Command = &filev1.ProcessConfig{
		Argv: []string{require.PostfixMaster, "-c", dir, "-s"},
		Env:  map[string]string{"MAIL_CONFIG": dir},
		// These commands create the folders of the queue. They also restore the serving
		// configuration, since the daemon may have stopped during a drain.
		Prepare: []*filev1.Command{
			{Argv: []string{"cp", "-p", filepath.Join(dir, "main.cf.serving"), filepath.Join(dir, "main.cf")}},
			{Argv: []string{"postfix", "-c", dir, "check"}},
		},
		// A drain tells new sessions to try again later. Open sessions continue.
		Apply:      []string{filepath.Join(dir, "switch.sh")},
		Queue:      countQueue,
		StopSignal: "TERM",
		KillAfter:  durationpb.New(3 * time.Second),
	}
	nobody, err := lookUp("nobody")
	if err != nil {
		return nil, err
	}
	postfix, err := lookUp("postfix")
	if err != nil {
		return nil, err
	}
	if err := i.folders(map[string]*owner{"mail": nobody, "data": postfix, "queue": nil}); err != nil {
		return nil, err
	}
	if err := accounts.WriteSQLite(dir, dir); err != nil {
		return nil, err
	}
	v := values{Instance: i, UID: strconv.Itoa(nobody.uid), GID: strconv.Itoa(nobody.gid)}
	for _, file := range []struct {
		template, name string
		mode           fs.FileMode
		draining       bool
	}{
		{"main.cf", "main.cf.serving", 0o644, false}, {"main.cf", "main.cf.draining", 0o644, true},
		{"main.cf", "main.cf", 0o644, false}, {"master.cf", "master.cf", 0o644, false}, {"switch.sh", "switch.sh", 0o755, false},
	} {
		v.Draining = file.draining
		if err := i.write("templates/"+file.template, file.name, file.mode, v); err != nil {
			return nil, err
		}
	}
	return i, i.settle("main.cf.serving", "main.cf.draining", "main.cf", "master.cf")
}

// countQueue counts messages by their ids, as the preset does.
var countQueue = []string{"sh", "-c", `cd "$(postconf -h queue_directory)" && q=$(find maildrop deferred incoming active $(ls -d hold 2>/dev/null) deferred -ignore_readdir_race -type f -perm -100 -printf '%f\n') && printf %s "$q" | awk '!ids[$0]++ {n++} END {print n+0}'`}

// Outbound prepares an SMTP server in the folder dir, which it creates. The server
// accepts mail from anyone and sends everything to the server at next, such as
// [10.0.0.1]:25.
func Outbound(dir, name, host string, port int, next string) (*Instance, error) {
	i := &Instance{Service: "smtp-outbound", Name: name, Dir: dir, Host: host, Port: port}
	i.Command = &filev1.ProcessConfig{
		Argv:    []string{require.PostfixMaster, "-c", dir, "-s"},
		Env:     map[string]string{"MAIL_CONFIG": dir},
		Prepare: []*filev1.Command{{Argv: []string{"postfix", "-c", dir, "check"}}},
		Queue:   countQueue,
	}
	postfix, err := lookUp("postfix")
	if err != nil {
		return nil, err
	}
	if err := i.folders(map[string]*owner{"data": postfix, "queue": nil}); err != nil {
		return nil, err
	}
	for template, file := range map[string]string{"outbound.cf": "main.cf", "master.cf": "master.cf"} {
		if err := i.write("templates/"+template, file, 0o644, values{Instance: i, Next: next}); err != nil {
			return nil, err
		}
	}
	return i, i.settle("main.cf", "master.cf")
}

// settle sets the modification times of files back, since Postfix's tools wait if a
// file was changed a moment ago.
func (i *Instance) settle(files ...string) error {
	before := time.Now().Add(-time.Minute)
	for _, file := range files {
		if err := os.Chtimes(filepath.Join(i.Dir, file), before, before); err != nil {
			return fmt.Errorf("date %s back: %w", file, err)
		}
	}
	return nil
}

// Delivered returns the messages that a Postfix instance put into its Maildir.
func (i *Instance) Delivered() ([]string, error) {
	names, err := filepath.Glob(filepath.Join(i.Dir, "mail", "inbox", "new", "*"))
	if err != nil {
		return nil, fmt.Errorf("list the delivered mail: %w", err)
	}
	var mails []string
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("read a delivered mail: %w", err)
		}
		mails = append(mails, string(text))
	}
	return mails, nil
}

type owner struct{ uid, gid int }

func lookUp(name string) (*owner, error) {
	found, err := user.Lookup(name)
	if err != nil {
		return nil, fmt.Errorf("look up the user %s: %w", name, err)
	}
	uid, err := strconv.Atoi(found.Uid)
	if err != nil {
		return nil, fmt.Errorf("user id of %s: %w", name, err)
	}
	gid, err := strconv.Atoi(found.Gid)
	if err != nil {
		return nil, fmt.Errorf("group id of %s: %w", name, err)
	}
	return &owner{uid, gid}, nil
}

// folders creates the instance's folder and the folders in it. A nil owner means the
// current user.
func (i *Instance) folders(owners map[string]*owner) error {
	if err := os.MkdirAll(i.Dir, 0o755); err != nil {
		return fmt.Errorf("make the folder of %s: %w", i.Name, err)
	}
	for name, o := range owners {
		path := filepath.Join(i.Dir, name)
		if err := os.MkdirAll(path, 0o755); err != nil {
			return fmt.Errorf("make a folder of %s: %w", i.Name, err)
		}
		if o == nil {
			continue
		}
		if err := os.Chown(path, o.uid, o.gid); err != nil {
			return fmt.Errorf("give a folder of %s away: %w", i.Name, err)
		}
	}
	return nil
}

func (i *Instance) write(from, name string, mode fs.FileMode, v values) error {
	parsed, err := template.ParseFS(templates, from)
	if err != nil {
		return fmt.Errorf("parse %s: %w", from, err)
	}
	var text bytes.Buffer
	if err := parsed.Execute(&text, v); err != nil {
		return fmt.Errorf("fill in %s: %w", from, err)
	}
	if err := os.WriteFile(filepath.Join(i.Dir, name), text.Bytes(), mode); err != nil {
		return fmt.Errorf("write %s of %s: %w", name, i.Name, err)
	}
	return nil
}
