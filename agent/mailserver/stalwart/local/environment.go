package local

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"roster/agent/host/jsonfile"
	"roster/proto/atomicfile"
)

// notInherited matches the variables of an adopted process that the next process does not get:
// those of systemd, of a login, and of this driver. It also matches those that make the shell or
// the C library run code, because the next process may start with the agent's rights.
var notInherited = regexp.MustCompile(`^(_|PATH|HOME|USER|LOGNAME|SHELL|SHLVL|(OLD)?PWD|TERM|TMPDIR|INVOCATION_ID|JOURNAL_STREAM|NOTIFY_SOCKET|` +
	`CONFIG_PATH|STALWART_ROLE|ENV|IFS|PS4|SHELLOPTS|(GCONV_|LOC|NLS)PATH|OPENSSL_(CONF|ENGINES|MODULES)|` +
	`(SYSTEMD_|LISTEN_|WATCHDOG_|MEMORY_PRESSURE_|ROSTER_|RUN_AS_|STALWART_RECOVERY_|LD_|BASH|GLIBC_|MALLOC_).*)$`)

var variableName = regexp.MustCompile(`^\w+$`)

// InheritedFile is the file in a daemon's folder that has the variables of the process that was adopted last.
const InheritedFile = "environment.json"

func (st *Stalwart) inheritedFile() string { return filepath.Join(st.Spec.Dir, InheritedFile) }

// Variables returns the variables of the process that was adopted last, and those from this
// driver's config, which take precedence.
func (st *Stalwart) Variables() map[string]string {
	all := make(map[string]string)
	_ = jsonfile.Read(st.inheritedFile(), &all) // it was written whole
	maps.Copy(all, st.Config.GetEnv())
	return all
}

// Environment returns the variables for a new process.
func (st *Stalwart) Environment() []string {
	variables := st.Variables()
	if st.Unit() != nil { // StartInUnit lets its present variables override the saved ones
		variables = st.Config.GetEnv()
	}
	var env []string
	for key, value := range variables {
		env = append(env, key+"="+value)
	}
	if st.Config.GetUser() != "" && st.Unit() == nil {
		env = append(env, "RUN_AS_USER="+st.Config.GetUser())
		if st.Config.GetGroup() != "" {
			env = append(env, "RUN_AS_GROUP="+st.Config.GetGroup())
		}
	}
	return env
}

// NeedsTakeOver reports whether the driver has not prepared a process, and has not yet taken it over.
func (st *Stalwart) NeedsTakeOver(p Process) bool {
	if p.PID == 0 || p.Ours() {
		return false
	}
	done, _ := os.ReadFile(filepath.Join(st.Spec.Dir, "taken-over"))
	return string(done) != fmt.Sprint(p.ID) && p.Program() != ""
}

// MarkTakenOver notes that the driver has taken a process over.
func (st *Stalwart) MarkTakenOver(p Process) error {
	return atomicfile.Write(filepath.Join(st.Spec.Dir, "taken-over"), []byte(fmt.Sprint(p.ID)), 0o600)
}

// Inherit saves the variables of an adopted process for later processes.
func (st *Stalwart) Inherit(p Process) error {
	kept, err := p.Heritage()
	if err != nil {
		return err
	}
	return jsonfile.Write(st.inheritedFile(), kept)
}

// Heritage returns the variables of an adopted process that later processes get.
func (p Process) Heritage() (map[string]string, error) {
	pairs, err := p.Variables()
	if err != nil {
		return nil, err
	}
	kept := make(map[string]string)
	for _, pair := range pairs {
		if key, value, _ := strings.Cut(pair, "="); variableName.MatchString(key) && !notInherited.MatchString(key) {
			kept[key] = value
		}
	}
	return kept, nil
}
