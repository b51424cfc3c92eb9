package config

import (
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"roster/agent/daemon"
	"roster/agent/daemon/builtin"
	"roster/agent/daemon/exec"
	"roster/agent/daemon/external"
	"roster/agent/daemon/process"
	"roster/agent/daemon/systemd"
	"roster/agent/mailserver/stalwart"
	"roster/internal/diagnosis"
	"roster/internal/mail/background"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// Names of the drivers in the config file.
const (
	DriverBuiltin  = "builtin"
	DriverExec     = "exec"
	DriverExternal = "external"
	DriverProcess  = "process"
	DriverStalwart = "stalwart"
	DriverSystemd  = "systemd"
)

// driverKind describes a driver that the config can name. The driver's section
// in a daemon's config has the driver's name as its key.
type driverKind struct {
	open func(*filev1.DaemonConfig, daemon.Spec) (daemon.Driver, error)
	// check returns the mistakes in the driver's section. It is nil if the driver has
	// no section. need lists the keys that are required.
	check func(*filev1.DaemonConfig) strictyaml.Findings
	need  string
	// overlaps reports whether a new process can start before the old one stops. If
	// overlaps is nil, the driver uses the change mode overlap only if the config sets it.
	overlaps func(*filev1.DaemonConfig) bool
}

var driverKinds = map[string]driverKind{
	DriverProcess: {
		open: func(d *filev1.DaemonConfig, spec daemon.Spec) (daemon.Driver, error) {
			return process.New(spec, processOf(d))
		},
		check: func(d *filev1.DaemonConfig) strictyaml.Findings { return processOf(d).Check() },
		need:  "`argv`",
	},
	DriverSystemd: {
		open: func(d *filev1.DaemonConfig, spec daemon.Spec) (daemon.Driver, error) {
			return systemd.New(spec, unitsOf(d))
		},
		check:    func(d *filev1.DaemonConfig) strictyaml.Findings { return unitsOf(d).Check() },
		need:     "`unit`",
		overlaps: func(d *filev1.DaemonConfig) bool { return d.GetSystemd().GetOtherUnit() != "" },
	},
	DriverExec: {
		open: func(d *filev1.DaemonConfig, spec daemon.Spec) (daemon.Driver, error) {
			return exec.New(spec, scriptsOf(d))
		},
		check: func(d *filev1.DaemonConfig) strictyaml.Findings { return scriptsOf(d).Check() },
		need:  "`start`, `stop` and `status`",
	},
	DriverExternal: {
		open: func(_ *filev1.DaemonConfig, spec daemon.Spec) (daemon.Driver, error) { return external.New(spec) },
	},
	DriverStalwart: {
		open: func(d *filev1.DaemonConfig, spec daemon.Spec) (daemon.Driver, error) {
			return stalwart.New(spec, d.GetStalwart(), d.GetChangeMode() == v1.ChangeMode_CHANGE_MODE_RESTART)
		},
		check:    func(d *filev1.DaemonConfig) strictyaml.Findings { return stalwart.CheckSection(NameOf(d), d) },
		need:     "`config`, `admin` and `password_file`",
		overlaps: func(d *filev1.DaemonConfig) bool { return stalwart.SharesStore(d.GetStalwart().GetConfig()) },
	},
	DriverBuiltin: {
		open: func(_ *filev1.DaemonConfig, spec daemon.Spec) (daemon.Driver, error) { return builtin.New(spec) },
	},
}

// driverParts describe the sections of the drivers for proto/strictyaml.
var driverParts = []strictyaml.Part{
	{Message: &filev1.ProcessConfig{}, Name: "process", Where: "the process driver, under `process:` of a daemon"},
	{Message: &filev1.AdoptConfig{}, Name: "daemon to adopt", Where: "a daemon that runs already, under `adopt:` of a process"},
	{Message: &filev1.SystemdConfig{}, Name: "set of units", Where: "the systemd driver, under `systemd:` of a daemon"},
	{Message: &filev1.ExecConfig{}, Name: "set of scripts", Where: "the exec driver, under `exec:` of a daemon"},
	{Message: &filev1.StalwartConfig{}, Name: "stalwart", Where: "the stalwart driver, under `stalwart:` of a daemon"},
}

// software has what the agent knows about the mail server of a daemon, whichever driver runs it.
// It is zero unless the server has its own section in the daemon's config.
type software struct {
	// name is the key of that section.
	name string
	// wraps is true if another driver runs the server. The server's own driver then adds its check
	// and its counts to that driver.
	wraps bool
	// paths are the settings that name files. passwordFile is one of them.
	paths        []*string
	passwordFile string
}

func softwareOf(d *filev1.DaemonConfig) software {
	s := d.GetStalwart()
	if s == nil {
		return software{}
	}
	return software{
		name: DriverStalwart, wraps: slices.Contains([]string{DriverSystemd, DriverExec, DriverExternal}, d.GetDriver()),
		paths: []*string{&s.Config, &s.PasswordFile}, passwordFile: s.GetPasswordFile(),
	}
}

// SoftwareName returns the key of the section that a daemon's mail server has in its config, or "".
func SoftwareName(d *filev1.DaemonConfig) string { return softwareOf(d).name }

// FormerUnit returns the unit from which the agent has taken a daemon over, or "".
func FormerUnit(d *filev1.DaemonConfig) string { return d.GetStalwart().GetUnit() }

// alwaysOn returns the services that run whenever a daemon runs.
func alwaysOn(d *filev1.DaemonConfig) []string {
	if d.GetStalwart() == nil {
		return nil
	}
	return stalwart.AlwaysOn()
}

// tasksOf returns the services that are tasks if a daemon has them; see ServiceClaim.task.
func tasksOf(d *filev1.DaemonConfig) []string {
	if d.GetDriver() == DriverBuiltin {
		return background.All()
	}
	return stalwart.Tasks(d)
}

// OpenDriver opens the driver of a daemon that uses the given change mode.
func OpenDriver(d *filev1.DaemonConfig, spec daemon.Spec, mode v1.ChangeMode) (daemon.Driver, error) {
	d = proto.CloneOf(d)
	d.ChangeMode = mode
	if d.GetDriver() == DriverExternal && mode != v1.ChangeMode_CHANGE_MODE_GATE {
		return nil, diagnosis.Errorf("daemon %s: only the gate can close the services of driver external; fix: remove `change_mode`", spec.Name)
	}
	driver, err := driverKinds[d.GetDriver()].open(d, spec)
	if err != nil || !softwareOf(d).wraps {
		return driver, err
	}
	around, err := stalwart.Around(driver, spec, d.GetStalwart(), IsSharedStorage(d.GetStorage()))
	if err != nil {
		_ = driver.Close()
		return nil, err
	}
	return around, nil
}

func processOf(d *filev1.DaemonConfig) process.Command {
	return process.Command{ProcessConfig: d.GetProcess(), Overlap: d.GetChangeMode() == v1.ChangeMode_CHANGE_MODE_OVERLAP, Fixed: hasFixedServices(d, d.GetChangeMode())}
}

func unitsOf(d *filev1.DaemonConfig) systemd.Units {
	return systemd.Units{SystemdConfig: d.GetSystemd(), Fixed: hasFixedServices(d, d.GetChangeMode())}
}

func scriptsOf(d *filev1.DaemonConfig) exec.Scripts {
	return exec.Scripts{ExecConfig: d.GetExec(), Overlap: d.GetChangeMode() == v1.ChangeMode_CHANGE_MODE_OVERLAP}
}

// section returns a driver's section of a daemon's config, or nil if it has none.
func section(d *filev1.DaemonConfig, driver string) protoreflect.Message {
	m := d.ProtoReflect()
	if field := m.Descriptor().Fields().ByName(protoreflect.Name(driver)); field != nil && field.Message() != nil && m.Has(field) {
		return m.Get(field).Message()
	}
	return nil
}

// commandKeys are the keys of commands in the sections of all drivers.
var commandKeys = []string{"argv", "start", "stop", "status", "apply", "sessions", "queue", "end_sessions"}

// Commands returns the commands in the section of a daemon's driver. Keys that this
// driver does not have are absent.
func Commands(d *filev1.DaemonConfig) map[string][]string {
	found := make(map[string][]string)
	part := section(d, d.GetDriver())
	if part == nil {
		return found
	}
	for _, key := range commandKeys {
		if field := part.Descriptor().Fields().ByName(protoreflect.Name(key)); field != nil {
			words := part.Get(field).List()
			found[key] = make([]string, words.Len())
			for i := range found[key] {
				found[key][i] = words.Get(i).String()
			}
		}
	}
	return found
}

// changesLive reports whether the daemon itself can start and stop single services,
// without a gate.
func changesLive(d *filev1.DaemonConfig) bool {
	return d.GetDriver() == DriverBuiltin || len(Commands(d)["apply"]) > 0
}

// hasFixedServices reports whether a daemon always serves all its services while it
// runs. This is the case for a systemd unit or a preset that uses the gate: such a
// daemon is not expected to read ROSTER_SERVICES.
func hasFixedServices(d *filev1.DaemonConfig, mode v1.ChangeMode) bool {
	return mode == v1.ChangeMode_CHANGE_MODE_GATE && (d.GetDriver() == DriverSystemd || d.GetDriver() == DriverExternal || d.GetPreset() != "")
}
