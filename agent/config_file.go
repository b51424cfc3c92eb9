package agent

import "roster/agent/config"

// DefaultDir is the data folder that Roster's installation packages create.
const DefaultDir = config.DefaultDir

// Names of the drivers in the config file.
const (
	DriverBuiltin  = config.DriverBuiltin
	DriverExec     = config.DriverExec
	DriverExternal = config.DriverExternal
	DriverProcess  = config.DriverProcess
	DriverStalwart = config.DriverStalwart
	DriverSystemd  = config.DriverSystemd
)

var (
	// ErrWritable means that another user could change the config, and so run programs as the agent's user.
	ErrWritable = config.ErrWritable
	// ErrUnanswered means that a question of a Discovery has no answer.
	ErrUnanswered = config.ErrUnanswered
)

// LoadConfig reads an agent's config file. Errors are strictyaml.Errors: they name line
// and column and say how to fix the file. Paths in the file are relative to the file's
// folder. A file that other users may change is refused with ErrWritable.
func LoadConfig(path string) (Config, error) { return config.Load(path) }

// LoadOwnConfig is like LoadConfig, for the process that runs the agent, and calls this again at each SIGHUP. Such an
// agent may add ports to its file.
func LoadOwnConfig(path string) (Config, error) {
	file, unread := config.ReadFile(path) // first, so that an edit in between counts as not loaded
	c, err := config.Load(path)
	if unread == nil {
		c.File = &file
	}
	return c, err
}

// WriteFirstConfig writes a minimal config if path does not exist, and reports whether
// it wrote one. That config sets observe mode, and uses the host name as the node id.
func WriteFirstConfig(path string) (bool, error) { return config.WriteFirst(path) }

// WriteNewConfig writes a config file. It fails if the file exists.
func WriteNewConfig(path string, text []byte) error { return config.WriteNew(path, text) }

// Discovery has what the operator says about a host. Its method Discover makes a config from that.
type Discovery = config.Discovery
