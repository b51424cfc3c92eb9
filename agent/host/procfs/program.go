package procfs

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// ErrOtherProgram means that a process does not run the expected program.
var ErrOtherProgram = errors.New("it runs another program")

// Runs returns nil if the process runs the program of a command. The program is
// the process's executable or, for a script, an argument of the interpreter.
func (id ID) Runs(argv []string) error {
	want, err := exec.LookPath(argv[0])
	if err != nil {
		return err
	}
	dir := fmt.Sprintf("/proc/%d", id.PID)
	is, err := os.Readlink(filepath.Join(dir, "exe"))
	if err != nil {
		return fmt.Errorf("what it runs cannot be seen (%w): run the agent as its user or as root", err)
	}
	text, err := os.ReadFile(filepath.Join(dir, "cmdline"))
	if err != nil {
		return fmt.Errorf("what it runs cannot be seen: %w", err)
	}
	words := strings.Split(string(text), "\x00")
	given := func(file string) bool {
		// The script is among the first arguments, after the interpreter and
		// its options.
		return slices.ContainsFunc(words[:min(6, len(words))], func(word string) bool {
			return filepath.IsAbs(word) && SameFile(file, word)
		})
	}
	// After an upgrade of the package, the path has a new file, but the process
	// still runs the old one.
	resolved, _ := filepath.EvalSymlinks(want)
	if SameFile(want, filepath.Join(dir, "exe")) || strings.TrimSuffix(is, " (deleted)") == resolved {
		if script := scriptOf(argv); script == "" || given(script) {
			return nil
		}
	} else if given(want) {
		return nil
	}
	return fmt.Errorf("%w: %s, not %s", ErrOtherProgram, is, strings.Join(argv, " "))
}

// scriptOf returns the script of a command such as `python3 /srv/imap.py`. It
// returns "" if the program is not an interpreter.
func scriptOf(argv []string) string {
	switch strings.TrimRight(filepath.Base(argv[0]), "0123456789.-") {
	case "sh", "bash", "dash", "perl", "python", "ruby", "node", "php", "java":
	default:
		return ""
	}
	for _, word := range argv[1:] {
		if info, err := os.Stat(word); err == nil && filepath.IsAbs(word) && info.Mode().IsRegular() {
			return word
		}
	}
	return ""
}

// SameFile reports whether two paths lead to one file.
func SameFile(x, y string) bool {
	a, err := os.Stat(x)
	if err != nil {
		return false
	}
	b, err := os.Stat(y)
	return err == nil && os.SameFile(a, b)
}

// Program returns the path of the process's executable, even if the file was replaced
// since. It returns "" if the caller may not inspect the process.
func (id ID) Program() string {
	path, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", id.PID)) // after an error, it is empty
	return strings.TrimSuffix(path, " (deleted)")
}

// Name returns the first 15 bytes of the name of the process's program, or "" if it is gone.
func (id ID) Name() string {
	s, _ := readStat(id.PID)
	return s.name
}

// Named returns the processes with a wanted name, and their names.
func Named(wanted func(name string) bool) map[ID]string {
	found := make(map[ID]string)
	for _, s := range processes() {
		if wanted(s.name) {
			found[s.id()] = s.name
		}
	}
	return found
}

// Sleeps reports whether the process waits for an event. It does not while it waits for a disk.
func (id ID) Sleeps() bool {
	s, _ := readStat(id.PID)
	return s.state == 'S'
}

// Suspended reports whether a signal has stopped the process with a pid.
func Suspended(pid int) bool {
	s, err := readStat(pid)
	return err == nil && s.state == 'T'
}
