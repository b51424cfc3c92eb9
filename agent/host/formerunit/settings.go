package formerunit

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/coreos/go-systemd/v22/unit"

	"roster/agent/host/hosttool"
)

// ErrNotLoaded means that the unit is missing, masked or damaged.
var ErrNotLoaded = errors.New("systemd cannot load it")

// settings are those of a unit and of the operator's drop-ins, in the order in which systemd applies them.
type settings struct {
	name    string
	options []*unit.UnitOption
	// user is the unit's user, or "" for root. systemd names a dynamic one after the unit.
	user string
}

// Check returns an error if Start could not read the unit.
func (u *Unit) Check() error {
	_, err := u.settings()
	return err
}

// User returns the name or the number of the unit's user, or "" for root.
func (u *Unit) User() string { return hosttool.Unit(u.name, "User")["User"] }

func (u *Unit) settings() (settings, error) {
	is := hosttool.Unit(u.name, "LoadState", "FragmentPath", "DropInPaths", "User")
	s := settings{name: u.name, user: is["User"]}
	if is["LoadState"] != "loaded" {
		return s, fmt.Errorf("%s: %w", u.name, ErrNotLoaded)
	}
	for n, path := range append([]string{is["FragmentPath"]}, strings.Fields(is["DropInPaths"])...) {
		text, err := os.ReadFile(path)
		isRemovedDropIn := n > 0 && errors.Is(err, fs.ErrNotExist)
		if filepath.Base(path) == blockFile || isRemovedDropIn {
			continue
		}
		if err != nil {
			return s, fmt.Errorf("read %s: %w", u.name, err)
		}
		options, err := unit.DeserializeOptions(bytes.NewReader(text))
		if err != nil {
			return s, fmt.Errorf("read %s: %w", path, err)
		}
		s.options = append(s.options, options...)
	}
	return s, nil
}

// Command returns the words of the unit's only command. It returns nil unless they are all that the unit runs
// at a start, and systemd takes them as they are.
func (u *Unit) Command() []string {
	s, err := u.settings()
	starts := s.commands("ExecStart")
	if err != nil || len(starts) != 1 || len(s.commands("ExecStartPre")) > 0 || strings.ContainsAny(starts[0], `$%"'\`) {
		return nil
	}
	return strings.Fields(starts[0])
}

func (s settings) reloads() []string { return s.commands("ExecReload") }

// commands returns the values of a setting such as ExecStart. An empty value deletes the earlier ones.
func (s settings) commands(name string) (commands []string) {
	for _, o := range s.options {
		if o.Section != "Service" || o.Name != name {
			continue
		}
		if commands = append(commands, o.Value); o.Value == "" {
			commands = nil
		}
	}
	return commands
}

// noCommands removes what a unit does around its process, and what it expects of that process.
const noCommands = `ExecCondition=
ExecStartPre=
ExecStart=
ExecStartPost=
ExecReload=
ExecStop=
ExecStopPost=
PIDFile=
NotifyAccess=none
WatchdogSec=0
RestartForceExitStatus=
RuntimeDirectoryPreserve=yes
`

// blocked returns the drop-in that makes the unit active without a process. If the unit's last process
// crashes, the restart leads to that state too.
func (s settings) blocked() string {
	text := "# Roster's agent runs this daemon, in copies of this unit. To undo that: roster agent give-back\n[Service]\n" +
		noCommands + "Type=simple\nExecStart=+/bin/true\nRemainAfterExit=yes\nRestart=on-failure\nRestartSec=0\nRuntimeMaxSec=infinity\n"
	// These commands are for the unit's last process. Afterwards they fail, since $MAINPID is not set.
	for _, command := range s.reloads() {
		if prefixes := commandPrefixes.FindString(command); !strings.Contains(prefixes, "-") {
			command = "-" + command
		}
		text += "ExecReload=" + command + "\n"
	}
	return text
}

var commandPrefixes = regexp.MustCompile(`^[-@:+!|]*`)

// copiedFromUnit matches the settings of the section Unit that say when a process may start. The others,
// such as Requires and Conflicts, would let systemd stop or restart a process of the agent.
var copiedFromUnit = regexp.MustCompile(`^(After|Wants|(Requires|Wants)MountsFor|(Condition|Assert)\w+)$`)

// copied returns the drop-in of a copy that runs p. files are the further settings that name open files.
func (s settings) copied(p Process, files string) string {
	var text strings.Builder
	names := s.specifiers()
	unset := p.Unset
	for _, o := range s.options {
		if o.Name == "UnsetEnvironment" { // it would also remove variables of p
			unset = slices.Concat(unset, strings.Fields(o.Value))
		} else if o.Section == "Service" || o.Section == "Unit" && copiedFromUnit.MatchString(o.Name) {
			fmt.Fprintf(&text, "[%s]\n%s=%s\n\n", o.Section, o.Name, names.Replace(o.Value))
		}
	}
	fmt.Fprintf(&text, "[Unit]\nDescription=%s, started by Roster's agent\nCollectMode=inactive-or-failed\n", s.name)
	var reloads []string
	if p.Lasts {
		reloads = s.reloads()
		// At a shutdown, the agent ends first, and does not take the end of the process for a crash.
		text.WriteString("Before=roster-agent.service\n")
	}
	if len(reloads) > 0 {
		fmt.Fprintf(&text, "ReloadPropagatedFrom=%s\nBefore=%[1]s\n", s.name)
	}
	fmt.Fprintf(&text, "[Service]\n%sType=exec\nRemainAfterExit=no\nRestart=no\nKillMode=mixed\nUser=%s\n%s", noCommands, s.user, files)
	for _, command := range reloads {
		fmt.Fprintf(&text, "ExecReload=%s\n", names.Replace(command))
	}
	for _, name := range unset {
		if !slices.ContainsFunc(p.Env, func(pair string) bool { return strings.HasPrefix(pair, name+"=") }) {
			fmt.Fprintf(&text, "UnsetEnvironment=%s\n", name)
		}
	}
	if p.Writes != "" {
		fmt.Fprintf(&text, "ReadWritePaths=%s\n", p.Writes)
	}
	text.WriteString("ExecStart=")
	// systemd passes no further descriptor, so the pipe comes as the standard input.
	for _, word := range slices.Concat([]string{"/bin/sh", "-c", "exec 3<&0 </dev/null\n" + p.Script, "sh"}, p.Args) {
		fmt.Fprintf(&text, `"%s" `, inCommand.Replace(word))
	}
	return text.String() + "\n"
}

// These escape a word between double quotes, in ExecStart and in an EnvironmentFile.
var (
	inCommand  = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "$", "$$", "%", "%%")
	inVariable = strings.NewReplacer(`\`, `\\`, `"`, `\"`)
)

// specifiers replaces the specifiers for parts of the unit's name, since a copy has another name.
func (s settings) specifiers() *strings.Replacer {
	bare := strings.TrimSuffix(s.name, ".service")
	prefix, instance, isInstance := strings.Cut(bare, "@")
	last, path := prefix[strings.LastIndex(prefix, "-")+1:], prefix
	if isInstance {
		path = instance
	}
	return strings.NewReplacer("%%", "%%", "%n", s.name, "%N", bare, "%p", prefix, "%i", instance, "%j", last,
		"%P", unit.UnitNameUnescape(prefix), "%I", unit.UnitNameUnescape(instance), "%J", unit.UnitNameUnescape(last),
		"%f", unit.UnitNamePathUnescape(path))
}

// environmentFile returns the text of such a file.
func environmentFile(env []string) string {
	var text strings.Builder
	for _, pair := range env {
		key, value, _ := strings.Cut(pair, "=")
		fmt.Fprintf(&text, "%s=\"%s\"\n", key, inVariable.Replace(value))
	}
	return text.String()
}
