package stalwart

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/google/renameio/v2"

	"roster/agent/internal/jsonfile"
)

// preparedVariable is set for processes that started after Stalwart's defaults were complete.
const preparedVariable = "ROSTER_PREPARED"

// notInherited matches the variables of an adopted process that the next process does not get:
// those of systemd, of a login, and of this driver. It also matches those that make the shell or
// the C library run code, because the next process starts with the agent's rights.
var notInherited = regexp.MustCompile(`^(_|PATH|HOME|USER|LOGNAME|SHELL|SHLVL|(OLD)?PWD|TERM|TMPDIR|INVOCATION_ID|JOURNAL_STREAM|NOTIFY_SOCKET|` +
	`CONFIG_PATH|STALWART_ROLE|ENV|IFS|PS4|SHELLOPTS|(GCONV_|LOC|NLS)PATH|OPENSSL_(CONF|ENGINES|MODULES)|` +
	`(SYSTEMD_|LISTEN_|WATCHDOG_|MEMORY_PRESSURE_|ROSTER_|RUN_AS_|STALWART_RECOVERY_|LD_|BASH|GLIBC_|MALLOC_).*)$`)

var variableName = regexp.MustCompile(`^\w+$`)

// InheritedFile is the file in a daemon's folder that has the variables of the process that was adopted last.
const InheritedFile = "environment.json"

func (d *Driver) inheritedFile() string { return filepath.Join(d.spec.Dir, InheritedFile) }

// variables returns the variables of the process that was adopted last, and those from this
// driver's config, which take precedence.
func (d *Driver) variables() map[string]string {
	all := make(map[string]string)
	_ = jsonfile.Read(d.inheritedFile(), &all) // it was written whole
	maps.Copy(all, d.config.GetEnv())
	return all
}

// environment returns the variables for a new process.
func (d *Driver) environment() []string {
	var env []string
	for key, value := range d.variables() {
		env = append(env, key+"="+value)
	}
	if d.config.GetUser() != "" {
		env = append(env, "RUN_AS_USER="+d.config.GetUser())
		if d.config.GetGroup() != "" {
			env = append(env, "RUN_AS_GROUP="+d.config.GetGroup())
		}
	}
	return env
}

// needsTakeOver reports whether takeOver has work to do for a process.
func (d *Driver) needsTakeOver(p serverProcess) bool {
	if p.PID == 0 || p.ours() && (!d.facts.is016 || p.Environment(preparedVariable) != "") {
		return false
	}
	done, _ := os.ReadFile(filepath.Join(d.spec.Dir, "taken-over"))
	return string(done) != fmt.Sprint(p.ID) && p.Program() != ""
}

// takeOver runs once for a process that this driver did not prepare. It saves the environment
// of an adopted process, such as the variables of its unit's environment file. A process of
// Roster 0.1.0 may have started while another one wrote the default roles, and then refuses
// all users until it reads them again.
func (d *Driver) takeOver(ctx context.Context) error {
	p := d.currentProcess(ctx)
	if !d.needsTakeOver(p) {
		return nil
	}
	var err error
	if !p.ours() {
		err = d.inherit(p)
	} else if a := d.api(p); a.applySettings(ctx) == nil { // after a failure, the next start corrects the process
		_, _ = a.create(ctx, "x:Action", object{"@type": "InvalidateCaches"})
	}
	if err == nil && ctx.Err() == nil {
		err = renameio.WriteFile(filepath.Join(d.spec.Dir, "taken-over"), []byte(fmt.Sprint(p.ID)), 0o600)
	}
	if err != nil {
		return fmt.Errorf("daemon %s: take over process %d: %w", d.spec.Name, p.PID, err)
	}
	return nil
}

func (d *Driver) inherit(p serverProcess) error {
	kept, err := p.heritage()
	if err != nil {
		return err
	}
	return jsonfile.Write(d.inheritedFile(), kept)
}

// heritage returns the variables of an adopted process that later processes get.
func (r serverProcess) heritage() (map[string]string, error) {
	pairs, err := r.Variables()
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
