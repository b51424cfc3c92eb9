// Package postfix is the home of all that Roster knows about Postfix. Each file implements one interface
// of package mailserver. Only package postconf reads the settings.
//
// The package must not know members, workers or how a daemon is started. Begin reading at Server.
package postfix

import (
	_ "embed"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"roster/agent/health/filetrial"
	"roster/agent/host/hosttool"
	"roster/agent/mailserver"
	"roster/agent/mailserver/postfix/handover"
	"roster/agent/mailserver/postfix/postconf"
	"roster/agent/watch/queue"
	filev1 "roster/proto/roster/file/v1"
)

// Name is the name of the preset.
const Name = "postfix"

// mainInstance is the config folder of the Postfix that takes the mail of sendmail.
const mainInstance = "/etc/postfix"

//go:embed preset.yaml
var preset string

// Home is the entry for the table of mail servers.
var Home = mailserver.Home{
	Name: Name, Preset: preset,
	OtherUnit: "postfix.service", OtherProgram: "/usr/libexec/postfix/master",
	Executables: []string{"master"}, NoHeaderHint: true,
	New: func(d mailserver.Daemon) any { return New(d) },
}

// Server is one instance of Postfix.
type Server struct {
	daemon mailserver.Daemon
	// conf returns the reader of its settings. The first call may ask systemd for the instance.
	conf func() *postconf.Reader
	// tables has the answers of lookup tables.
	tables *hosttool.Answers[bool]
	// clients has what tables say about the balancers.
	clients *hosttool.Answers[string]
	// intake has the mail that it has accepted lately.
	intake intake
	// counts runs the quick counts of the queue.
	counts filetrial.Runner
}

// New returns the server of a daemon.
func New(d mailserver.Daemon) *Server {
	conf := func() *postconf.Reader { return postconf.New(folderOf(d.Config), hosttool.With(d.Runner())) }
	return &Server{daemon: d, conf: sync.OnceValue(conf), tables: hosttool.NewAnswers[bool](), clients: hosttool.NewAnswers[string]()}
}

// Queue implements queue.Provider.
func (s *Server) Queue(c queue.Config) queue.Config {
	c.Sampler = &deliverySampler{Runner: c.Runner, Conf: s.conf(), Intake: &s.intake}
	if slices.Equal(c.Flush, s.flushCommand()) { // another command is the operator's own choice
		c.MayFlush, c.Retrier = s.mayFlush, retrier{s, c.Runner}
	}
	return handover.Postfix{Runner: c.Runner, Conf: s.conf()}.Complete(c)
}

func folderOf(d *filev1.DaemonConfig) string {
	// After `sh -c`, the word is a script.
	if folder := hosttool.Option(d.GetProcess().GetArgv(), "-c"); filepath.IsAbs(folder) && !strings.Contains(folder, " ") {
		return filepath.Clean(folder)
	}
	for _, env := range []map[string]string{d.GetProcess().GetEnv(), d.GetExec().GetEnv()} {
		if folder := env["MAIL_CONFIG"]; folder != "" {
			return filepath.Clean(folder)
		}
	}
	return folderOfUnit(d.GetSystemd().GetUnit())
}

// folderOfUnit returns the config folder of the instance that a unit runs. Debian 13 sets
// it in the unit. In Debian 12, the unit's name has the name of the instance.
func folderOfUnit(unit string) string {
	if unit == "" {
		return mainInstance
	}
	for variable := range strings.FieldsSeq(hosttool.Unit(unit, "Environment")["Environment"]) {
		if folder, ok := strings.CutPrefix(variable, "MAIL_CONFIG="); ok {
			return filepath.Clean(folder)
		}
	}
	_, instance, _ := strings.Cut(strings.TrimSuffix(unit, ".service"), "@")
	if instance == "" || instance == "-" {
		return mainInstance
	}
	if words := strings.Fields(hosttool.Output("postmulti", "-l", "-i", instance)); len(words) == 4 {
		return filepath.Clean(words[3])
	}
	return filepath.Join("/etc", instance)
}
