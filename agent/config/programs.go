package config

import (
	"errors"
	"io/fs"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"roster/agent/watch/versions"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

// missingPrograms finds commands whose program cannot be run. Otherwise the
// operator would notice only when, for example, a drain needs the command. look
// finds programs like exec.LookPath.
func (c Config) missingPrograms(look func(string) (string, error)) (f strictyaml.Findings) {
	find := func(argv []string, path strictyaml.Path) {
		switch {
		case len(argv) == 0 || argv[0] == "": // optional, or reported elsewhere
		case strings.Contains(argv[0], "/") && !filepath.IsAbs(argv[0]):
			f.Add("", path, argv[0]+" is a relative path, and commands run in a folder of the agent's", "write its whole path, or its name alone to have it found in PATH")
		default:
			if _, err := look(argv[0]); err != nil {
				f.Add("", path, argv[0]+" cannot be run: "+whyNot(err), "correct the path, or install the program on this host")
			}
		}
	}
	find(c.Fence, strictyaml.Path{"fence", "0"})
	find(c.Peers.FenceTest, strictyaml.Path{"fence_test", "0"})
	for i, d := range c.Daemons {
		at := strictyaml.Path{"daemons"}.Item(i)
		check := func(argv []string, keys ...string) { find(argv, slices.Concat(at, keys, strictyaml.Path{"0"})) }
		all := Commands(d)
		for _, key := range slices.Sorted(maps.Keys(all)) {
			check(all[key], d.GetDriver(), key)
		}
		for j, command := range d.GetProcess().GetPrepare() {
			check(command.GetArgv(), "process", "prepare", strconv.Itoa(j))
		}
		for _, c := range []struct {
			key  string
			argv []string
		}{{"version", d.GetVersion()}, {"flush_queue", d.GetFlushQueue()}, {"list_queue", d.GetListQueue()}, {"move_queue", d.GetMoveQueue()}} {
			// A preset's own tools may be missing. The daemon's report says so then.
			if (d.GetPreset() == "" || c.key == "move_queue") && !slices.Equal(c.argv[:min(len(c.argv), 1)], []string{versions.Placeholder}) {
				check(c.argv, c.key)
			}
		}
		check(d.GetReload(), "reload")
		check(d.GetCheck().GetCommand(), "check", "command")
		for j, s := range d.GetServices() {
			for k, m := range s.GetMetrics() {
				check(m.GetCommand(), "services", strconv.Itoa(j), "metrics", strconv.Itoa(k), "command")
			}
		}
	}
	return f
}

// whyNot returns why a program cannot be run, without the program's name.
func whyNot(err error) string {
	var e *exec.Error
	switch {
	case errors.Is(err, exec.ErrNotFound):
		return "it is not in PATH"
	case errors.Is(err, fs.ErrNotExist):
		return "there is no such file"
	case errors.Is(err, fs.ErrPermission):
		return "it is not an executable file"
	case errors.As(err, &e):
		return e.Err.Error()
	}
	return err.Error()
}

// configFiles checks the patterns of a daemon's config files.
func (c *checker) configFiles(d *filev1.DaemonConfig, at strictyaml.Path) {
	for i, pattern := range d.GetConfigFiles() {
		if _, err := filepath.Match(pattern, ""); err != nil || !filepath.IsAbs(pattern) && d.GetPreset() == "" {
			c.add(at.To("config_files").Item(i), "write a whole path or a pattern, such as /etc/exim4/*.conf", "%q names no file", pattern)
		}
	}
}
