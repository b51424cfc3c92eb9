package config

import (
	"fmt"
	"os/exec"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"roster/agent/host/hosttool"
	"roster/agent/mailserver"
	"roster/agent/mailserver/known"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

// PresetNames returns the names of all presets.
func PresetNames() (names []string) {
	for _, home := range known.Homes() {
		if home.Preset != "" {
			names = append(names, home.Name)
		}
	}
	return names
}

// applyPreset adds the settings of the named preset to a daemon's config, and reports whether
// the preset exists. If the config names no driver, it chooses the driver that has a
// section in the config. Without a section, it chooses systemd if booted is true, and
// otherwise process. schema describes a daemon's config.
//
// A preset is a daemon's config in agent/mailserver/NAME/preset.yaml, with a section for each of those two
// drivers. All presets change services by the gate, so no daemon is restarted, and no file of the operator changes.
func applyPreset(d *filev1.DaemonConfig, booted bool, schema *strictyaml.Schema) bool {
	home := known.Home(d)
	if home.Preset == "" {
		return false
	}
	usual := &filev1.DaemonConfig{}
	if err := schema.Read(home.Name+".yaml", []byte(home.Preset), usual).Check(nil); err != nil {
		panic(fmt.Sprintf("preset: %v", err)) // tests read all presets
	}
	switch {
	case d.GetDriver() != "":
	case d.GetSystemd() != nil || booted && d.GetProcess() == nil:
		d.Driver = "systemd"
	default:
		d.Driver = "process"
	}
	if d.GetDriver() != "systemd" {
		usual.Systemd = nil
	}
	if d.GetDriver() != "process" {
		usual.Process = nil
	}
	if d.GetCheck().GetUser() != "" {
		usual.Check = nil // the operator's login replaces the preset's command
	}
	if len(d.GetProcess().GetApply())+len(d.GetSystemd().GetApply()) > 0 {
		usual.ChangeMode = 0 // the operator's own command changes the services
	}
	adaptToHost(home, usual, d)
	own := proto.CloneOf(d)
	fillFromPreset(d.ProtoReflect(), usual.ProtoReflect())
	if server, has := known.As[mailserver.Completer](d); has {
		server.CompletePreset(own)
	}
	return true
}

// adaptToHost changes the unit or program of a preset to the one that this host has.
func adaptToHost(home mailserver.Home, usual, own *filev1.DaemonConfig) {
	if home.OtherUnit != "" && usual.GetSystemd() != nil && own.GetSystemd().GetUnit() == "" {
		// A unit of the type oneshot only groups instances. Where the other unit is the real one, the
		// usual one can still be loaded, but not started.
		if is := hosttool.Unit(home.OtherUnit, "LoadState", "Type"); is["LoadState"] == "loaded" && is["Type"] != "oneshot" {
			usual.Systemd.Unit = home.OtherUnit
		}
	}
	if argv := usual.GetProcess().GetArgv(); len(argv) > 0 && !installed(argv[0]) && installed(home.OtherProgram) {
		argv[0] = home.OtherProgram
	}
}

func installed(program string) bool {
	_, err := exec.LookPath(program)
	return err == nil
}

// fillFromPreset sets each unset field of `to` to its value in `from`. It merges nested messages,
// but not lists or maps.
func fillFromPreset(to, from protoreflect.Message) {
	for f, value := range from.Range {
		switch {
		case !to.Has(f):
			to.Set(f, value)
		case f.Message() != nil && !f.IsList() && !f.IsMap():
			fillFromPreset(to.Mutable(f).Message(), value.Message())
		}
	}
}
