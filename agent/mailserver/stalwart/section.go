package stalwart

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"roster/agent/host/formerunit"
	"roster/agent/mailserver/stalwart/control"
	"roster/agent/mailserver/stalwart/local"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

// driverName is the name of this driver, and the key of its section in a daemon's config.
const driverName = "stalwart"

// CheckSection returns the mistakes in the section of a daemon, also if another driver runs it.
func CheckSection(daemon string, d *filev1.DaemonConfig) (f strictyaml.Findings) {
	s := d.GetStalwart().ProtoReflect()
	has := func(key string) bool { return s.Has(s.Descriptor().Fields().ByName(protoreflect.Name(key))) }
	need := func(key, fix string) {
		if !has(key) {
			f.Add("", strictyaml.Path{key}, fmt.Sprintf("daemon %s has no `%s`", daemon, key), fix)
		}
	}
	if d.GetDriver() == driverName {
		need("config", "name Stalwart's config file")
	}
	need("admin", "name an administrator of Stalwart's")
	need("password_file", "name a file with the administrator's password")
	for _, key := range []string{"user", "group", "hostname", "env"} {
		if d.GetDriver() != driverName && has(key) {
			f.Add("", strictyaml.Path{key}, fmt.Sprintf("driver %q does not read it", d.GetDriver()), "remove it, and set it in Stalwart's unit or container")
		}
	}
	if has("unit") && d.GetDriver() != driverName {
		f.Add("", strictyaml.Path{"unit"}, fmt.Sprintf("driver %q does not read it", d.GetDriver()), "remove it")
	} else if has("unit") && !formerunit.IsName(d.GetStalwart().GetUnit()) {
		f.Add("", strictyaml.Path{"unit"}, "it is not the name of a service", "write the full name, such as stalwart.service")
	}
	return f
}

// AlwaysOn returns the services that run whenever a Stalwart runs. Without that task, a process still sends
// what it accepts itself.
func AlwaysOn() []string { return []string{local.Outbound} }

// SharesStore reports whether several processes can use the store that a config names.
func SharesStore(config string) bool {
	facts, err := local.ReadFacts(config)
	return err == nil && facts.SharedStore
}

// Tasks returns the services that the Stalwart of a daemon can give up and regain as tasks of its role.
func Tasks(d *filev1.DaemonConfig) []string {
	if d.GetDriver() != driverName {
		listsOne := slices.ContainsFunc(d.GetServices(), func(s *filev1.ServiceConfig) bool { return local.IsBackground(s.GetName()) })
		if d.GetStalwart() == nil || !listsOne {
			return nil
		}
		return control.TaskNames() // Around refuses those that it cannot move
	}
	if !SharesStore(d.GetStalwart().GetConfig()) {
		return nil
	}
	return control.TaskNames()
}
