package procfs

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"
)

// loadTime is how long Variables waits for a process that is loading a program.
const loadTime = 2 * time.Second

// Variables returns the process's initial environment, as KEY=VALUE pairs. The kernel shows
// none while the process loads a program, so Variables waits for that.
func (id ID) Variables() ([]string, error) {
	for end := time.Now().Add(loadTime); ; time.Sleep(time.Millisecond) {
		text, err := readAtOnce(fmt.Sprintf("/proc/%d/environ", id.PID))
		if err != nil || text != "" {
			return strings.FieldsFunc(text, func(r rune) bool { return r == 0 }), err
		}
		if s, err := readStat(id.PID); err != nil || s.noEnvironment || time.Now().After(end) {
			return nil, err
		}
	}
}

// Environment returns a variable from the process's initial environment. It returns ""
// if the variable was not set, or if the caller may not read it.
func (id ID) Environment(key string) string {
	pairs, _ := id.Variables()
	for _, pair := range pairs {
		if value, ok := strings.CutPrefix(pair, key+"="); ok {
			return value
		}
	}
	return ""
}

// readAtOnce reads a file with one system call. A second call would find the end of the
// file if the process has loaded another program since the first.
func readAtOnce(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }()
	for size := 8 << 10; ; size *= 4 {
		text := make([]byte, size)
		n, err := f.Read(text)
		if err != nil && !errors.Is(err, io.EOF) {
			return "", err
		}
		if n < size {
			return string(text[:n]), nil
		}
		if _, err := f.Seek(0, io.SeekStart); err != nil {
			return "", err
		}
	}
}

// hasNoEnvironment reports whether an empty environment is final. The fields are those of
// /proc/PID/stat from the state on.
func hasNoEnvironment(fields []string) bool {
	const state, flags, code, start, end = 3, 9, 26, 50, 51
	const exiting, kernelThread = 0x4, 0x200000
	if len(fields) <= end-state {
		return true
	}
	set, _ := strconv.ParseUint(fields[flags-state], 10, 64)
	// The kernel sets the address of the code after that of the environment.
	return set&(exiting|kernelThread) != 0 || fields[code-state] != "0" && fields[start-state] == fields[end-state]
}
