package connect

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"roster/client/identity"
	"roster/proto/atomicfile"
	"roster/proto/hostport"
	"roster/proto/naming"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

// heading is the first line of a file that the program writes.
const heading = "# Clusters for the roster command; see `roster context --help`.\n"

// configFile describes the file for proto/strictyaml.
var configFile = &strictyaml.Schema{
	Noun: "list of contexts", Doc: "docs/reference/cli.md#contexts",
	Begin:   "at least `contexts`",
	Shorten: "remove contexts that are not used",
	Parts: []strictyaml.Part{
		{Message: &filev1.ClientConfig{}, Name: "list of contexts", Where: "the file itself, at the left margin"},
		{Message: &filev1.Context{}, Name: "context", Where: "a context, under `contexts:`"},
	},
}

// ReadContexts reads one file. Errors are strictyaml.Errors: they name line and column
// and say how to fix the file.
func ReadContexts(path string) (*filev1.ClientConfig, error) {
	text, err := readFile(path)
	if err != nil {
		return nil, fmt.Errorf("read contexts: %w", err)
	}
	config := &filev1.ClientConfig{}
	return config, configFile.Read(path, text, config).Check(findings(config))
}

// readFile reads only as much as strictyaml needs to refuse a file that is too large.
func readFile(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, strictyaml.MaxSize))
}

// findings returns the mistakes in a file's contexts.
func findings(config *filev1.ClientConfig) (found strictyaml.Findings) {
	names := map[string]bool{}
	for i, c := range config.GetContexts() {
		at := strictyaml.Path{"contexts"}.Item(i)
		if message, fix := naming.Cluster(c.GetName()); message != "" {
			found.Add("", at.To("name"), message, fix)
		} else if names[c.GetName()] {
			found.Add("", at.To("name"), fmt.Sprintf("two contexts have the name %q", c.GetName()), "give each its own name")
		}
		names[c.GetName()] = true
		if len(c.GetMembers()) == 0 {
			found.Add("", at.To("members"), "no member to talk to", "list some members' API addresses, as `members: [m1.example.net:7401]`")
		}
		for n, member := range c.GetMembers() {
			if err := hostport.Check(member); err != nil {
				found.Add("", at.To("members").Item(n), err.Error(), "write host:port")
			}
		}
		if files := (identity.Files{CA: c.GetCa(), Cert: c.GetCert(), Key: c.GetKey()}); !files.IsZero() && files.Validate() != nil {
			found.Add("", at, "a connection with certificates needs three files", "give all of `ca`, `cert` and `key`")
		}
	}
	return found
}

// format returns the text of a file that the program writes.
func format(config *filev1.ClientConfig) []byte {
	return append([]byte(heading), strictyaml.Format(config)...)
}

// change reads a file, edits it and writes it. Comments in the file are lost. Commands that
// run at the same time wait for each other.
func change(path string, edit func(*filev1.ClientConfig)) error {
	unlock, err := lockFolder(filepath.Dir(path))
	if err != nil {
		return fmt.Errorf("write contexts: %w", err)
	}
	defer unlock()
	config, err := ReadContexts(path)
	if errors.Is(err, fs.ErrNotExist) {
		config, err = &filev1.ClientConfig{}, nil
	}
	if err != nil {
		return err
	}
	edit(config)
	if err := findings(config).Err(); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	if err := atomicfile.Write(path, format(config), 0o644); err != nil {
		return fmt.Errorf("write contexts: %w", err)
	}
	return nil
}

// lockFolder creates a folder if necessary, and waits until no other command has locked it.
func lockFolder(path string) (unlock func(), err error) {
	if err := os.MkdirAll(path, 0o755); err != nil {
		return nil, err
	}
	dir, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	unlock = func() { _ = dir.Close() }
	if err := unix.Flock(int(dir.Fd()), unix.LOCK_EX); err != nil {
		unlock()
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	return unlock, nil
}
