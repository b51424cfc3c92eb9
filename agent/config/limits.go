package config

import (
	"maps"
	"path/filepath"
	"slices"

	"roster/agent/link/setfile"
	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// Tolerated returns the values that break a newer rule, or nil. Validate accepts
// them if the agent ran before, so that an upgrade does not keep it from starting.
func (c Config) Tolerated() error { return c.limitFindings().Err() }

// Mode returns the mode of the agent. The last set in its data folder says whether the node was activated.
func (c Config) Mode() v1.AgentMode {
	switch m, err := setfile.Read(filepath.Join(c.Dir, setfile.Name)); {
	case err != nil:
		return v1.AgentMode_AGENT_MODE_UNSPECIFIED
	case m.Set == nil || m.Set.GetObserve():
		return c.Claims.GetMode()
	}
	return v1.AgentMode_AGENT_MODE_ACT
}

// RanBefore reports whether the data folder holds a set.
func RanBefore(c Config) bool {
	m, err := setfile.Read(filepath.Join(c.Dir, setfile.Name))
	return c.Dir != "" && (err != nil || m.Set != nil)
}

// limitFindings checks the rules for the values of a node that members apply too, and the rights of secret files.
func (c Config) limitFindings() strictyaml.Findings {
	f, root := &checker{Config: c}, strictyaml.Path{}
	count := func(at strictyaml.Path, most, count int, noun string) {
		if message, fix := naming.AtMost(most, count, noun); message != "" {
			f.Add("", at, message, fix)
		}
	}
	f.named(root.To("region"), naming.Region, c.Claims.GetRegion())
	f.named(root.To("zone"), naming.Zone, c.Claims.GetZone())
	labels := c.Claims.GetLabels()
	count(root.To("labels"), naming.MaxLabels, len(labels), "labels")
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		f.named(root.To("labels").To(key), naming.NodeLabelValue, labels[key])
	}
	if message, fix := naming.Capacity(c.Claims.GetCapacity()); c.Claims.GetCapacity() != 0 && message != "" {
		f.Add("", root.To("capacity"), message, fix)
	}
	services := 0
	for i, d := range c.Daemons {
		at := root.To("daemons").Item(i)
		f.named(at.To("storage"), naming.Storage, d.GetStorage())
		if d.GetStorage() == "" && c.needsStorage(d) {
			f.lacksStorage(d, at)
		}
		services += len(d.GetServices())
		for j, s := range d.GetServices() {
			at := at.To("services").Item(j).To("endpoints")
			count(at, naming.MaxEndpoints, len(s.GetEndpoints()), "endpoints")
			for k, e := range s.GetEndpoints() {
				f.named(at.Item(k).To("host"), naming.Host, e.GetHost())
				f.named(at.Item(k).To("path"), naming.Path, e.GetPath())
			}
		}
	}
	count(root.To("daemons"), naming.MaxServices, services, "services")
	for _, file := range c.readableSecrets() {
		cause, fix := file.fault()
		f.Add("", file.at, cause, fix)
	}
	return f.Findings
}

// addNew adds the findings about values that have none yet.
func (c *checker) addNew(found strictyaml.Findings) {
	for _, one := range found {
		if !slices.ContainsFunc(c.Findings, func(known strictyaml.Finding) bool { return slices.Equal(known.Path, one.Path) }) {
			c.Findings = append(c.Findings, one)
		}
	}
}
