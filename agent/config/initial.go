package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"roster/proto/atomicfile"
	"roster/proto/naming"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// DefaultDir is the data folder that Roster's installation packages create.
const DefaultDir = "/var/lib/roster/agent"

const firstConfigHeading = `# List this host's daemons here; docs/reference/agent-config.md describes every key. With
# "mode: observe", the agent changes nothing until you run "roster node activate".
`

// WriteFirst writes a minimal config if path does not exist, and reports whether
// it wrote one. That config sets observe mode, and uses the host name as the node id.
func WriteFirst(path string) (bool, error) {
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	host, err := os.Hostname()
	if err == nil {
		err = naming.Err(naming.NodeID(host))
	}
	if err != nil {
		return false, fmt.Errorf("the host's name cannot be the node's: %w\n  fix: write %s with `node: mail-1` and `dir: %s`", err, path, DefaultDir)
	}
	config := strictyaml.Format(&filev1.AgentConfig{Mode: v1.AgentMode_AGENT_MODE_OBSERVE, Node: host, Dir: DefaultDir})
	err = WriteNew(path, append([]byte(firstConfigHeading), config...))
	return err == nil, err
}

// WriteNew writes a config file. It fails if the file exists.
func WriteNew(path string, text []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return fmt.Errorf("write the agent's config: %w", err)
	}
	if err := atomicfile.WriteNew(path, text, privateMode); err != nil {
		return fmt.Errorf("write the agent's config: %w", err)
	}
	return keepPrivate(path)
}
