// Package preset has the usual settings of well-known mail daemons, with the units
// and programs that this host has. An operator names a preset and lists the services with their
// endpoints. The preset adds all settings that the operator did not write.
//
// Each preset is a daemon's config in presets/*.yaml, with a section for the
// driver systemd and one for the driver process. All presets use the gate to
// change services, so no daemon is restarted, and the operator's files do not
// change.
//
// The package owns these files. It must not know any driver. Begin reading at
// Apply. All functions are safe for concurrent use.
package preset

import (
	"embed"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"roster/internal/slice"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

//go:embed presets/*.yaml
var files embed.FS

//go:embed dovecot-check.sh
var dovecotCheck string

const folder = "presets"

// Names returns the names of all presets.
func Names() []string {
	entries, err := files.ReadDir(folder)
	if err != nil {
		panic(err) // embedded files can always be read
	}
	return slice.Map(entries, func(e fs.DirEntry) string { return strings.TrimSuffix(e.Name(), ".yaml") })
}

// Apply adds the settings of the named preset to a daemon's config, and reports whether
// the preset exists. If the config names no driver, Apply chooses the driver that has a
// section in the config. Without a section, it chooses systemd if booted is true, and
// otherwise process. schema describes a daemon's config.
func Apply(d *filev1.DaemonConfig, booted bool, schema *strictyaml.Schema) bool {
	file := path.Join(folder, d.GetPreset()+".yaml")
	text, err := files.ReadFile(file)
	if err != nil {
		return false
	}
	usual := &filev1.DaemonConfig{}
	if err := schema.Read(file, text, usual).Check(nil); err != nil {
		panic(fmt.Sprintf("preset: %v", err)) // tests read all presets
	}
	if d.GetPreset() == "dovecot" {
		usual.Check = &filev1.CheckConfig{Command: []string{"sh", "-c", dovecotCheck}}
		if config := dovecotConfig(d); config != "" {
			usual.Check.Command = append(usual.Check.Command, "sh", config)
			usual.ConfigFiles = []string{config}
		}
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
	if d.GetCheck() != nil {
		usual.Check = nil // the operator's check replaces the preset's
	}
	if len(d.GetProcess().GetApply())+len(d.GetSystemd().GetApply()) > 0 {
		usual.ChangeMode = 0 // the operator's own command changes the services
	}
	adaptToHost(usual, d)
	own := proto.CloneOf(d)
	fill(d.ProtoReflect(), usual.ProtoReflect())
	if d.GetPreset() == "postfix" {
		completePostfix(d, own)
	}
	return true
}

// dovecotConfig returns the config file of a Dovecot, or "" for the default one.
func dovecotConfig(d *filev1.DaemonConfig) string {
	argv := d.GetProcess().GetArgv()
	if i := slices.Index(argv, "-c"); i >= 0 && i+1 < len(argv) && path.Base(argv[0]) == "dovecot" {
		return argv[i+1]
	}
	return ""
}

// DovecotTool returns the command that runs doveadm or doveconf for a daemon.
func DovecotTool(d *filev1.DaemonConfig, tool string, args ...string) []string {
	if config := dovecotConfig(d); config != "" {
		return append([]string{tool, "-c", config}, args...)
	}
	return append([]string{tool}, args...)
}

// fill sets each unset field of `to` to its value in `from`. It merges nested messages,
// but not lists or maps.
func fill(to, from protoreflect.Message) {
	for f, value := range from.Range {
		switch {
		case !to.Has(f):
			to.Set(f, value)
		case f.Message() != nil && !f.IsList() && !f.IsMap():
			fill(to.Mutable(f).Message(), value.Message())
		}
	}
}
