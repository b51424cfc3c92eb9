package config

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"roster/agent/daemon/systemd"
	"roster/agent/link/setfile"
	"roster/client/identity"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// configFile describes the config file for proto/strictyaml.
var configFile = &strictyaml.Schema{
	Noun: "agent's config", Doc: "docs/reference/agent-config.md",
	Begin:   "at least `node`, `dir` and `members`",
	Shorten: "keep one agent's config in the file",
	Parts: append([]strictyaml.Part{
		{Message: &filev1.AgentConfig{}, Name: "agent's config", Where: "the config itself, at the left margin"},
		{Message: &filev1.CertificateFiles{}, Name: "set of certificate files", Where: "the certificate's files, under `tls:`"},
		{Message: &filev1.BalancerConfig{}, Name: "port for balancers", Where: "the port for balancers, under `balancer:`"},
		{Message: &filev1.DaemonConfig{}, Name: "daemon", Where: "a daemon, under `daemons:`"},
		{Message: &filev1.ServiceConfig{}, Name: "service", Where: "a service, under `services:` of a daemon"},
		{Message: &filev1.EndpointConfig{}, Name: "endpoint", Where: "an endpoint, under `endpoints:` of a service"},
		{Message: &filev1.MetricConfig{}, Name: "metric", Where: "a metric, under `metrics:` of a service"},
		{Message: &filev1.SenderConfig{}, Name: "sender", Where: "the sender of a daemon, under `sender:`"},
		{Message: &filev1.CheckConfig{}, Name: "check", Where: "the check of a daemon, under `check:`"},
	}, driverParts...),
}

// Load reads an agent's config file. Errors are strictyaml.Errors: they name line
// and column and say how to fix the file. Paths in the file are relative to the file's
// folder. A file that other users may change is refused with ErrWritable.
func Load(path string) (Config, error) {
	src, err := readConfig(path)
	if err != nil {
		return Config{}, err
	}
	return parseConfig(path, src, exec.LookPath)
}

func readConfig(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("read agent config: %w", err)
	}
	defer func() { _ = f.Close() }()
	if err := checkOwnConfig(path); err != nil {
		return nil, fmt.Errorf("read agent config: %w", err)
	}
	src, err := io.ReadAll(io.LimitReader(f, strictyaml.MaxSize))
	if err != nil {
		return nil, fmt.Errorf("read agent config: %w", err)
	}
	return src, nil
}

// parseConfig reads a config. look finds programs like exec.LookPath; if it is
// nil, programs are not checked.
func parseConfig(path string, src []byte, look func(string) (string, error)) (Config, error) {
	raw := &filev1.AgentConfig{}
	file := configFile.Read(path, src, raw)
	cfg := configOf(raw, filepath.Dir(path))
	cfg.fillFromJoin()
	found := append(emptyParts(raw), cfg.findings()...)
	if look != nil {
		found = append(found, cfg.missingPrograms(look)...)
	}
	return cfg, file.Check(found)
}

// configOf converts the file's content to a Config. It resolves relative paths against
// the folder base.
func configOf(raw *filev1.AgentConfig, base string) Config {
	under := func(path string) string {
		if path == "" || filepath.IsAbs(path) {
			return path
		}
		return filepath.Join(base, path)
	}
	cfg := Config{
		Node: raw.GetNode(), Dir: under(raw.GetDir()), Members: raw.GetMembers(), FreezeFile: under(raw.GetFreezeFile()),
		TLS:           identity.Files{CA: under(raw.GetTls().GetCa()), Cert: under(raw.GetTls().GetCert()), Key: under(raw.GetTls().GetKey())},
		ProbeInterval: raw.GetProbeInterval().AsDuration(), Heartbeat: raw.GetHeartbeat().AsDuration(),
		Claims:  &v1.NodeClaims{Region: raw.GetRegion(), Zone: raw.GetZone(), Labels: raw.GetLabels(), Capacity: raw.GetCapacity(), Mode: raw.GetMode()},
		Daemons: raw.GetDaemons(), NeverStop: raw.GetNeverStop(), Balancer: raw.GetBalancer(), Fence: raw.GetFence(),
		Peers: Peers{FenceTest: raw.GetFenceTest(), FenceTimeout: raw.GetFenceTimeout().AsDuration(), ProtectPorts: raw.GetProtectPeerPorts()},
	}
	for _, d := range cfg.Daemons {
		applyPreset(d, systemd.Booted(), configFile) // findings reports an unknown preset
		if d.GetCheck() != nil {
			d.Check.PasswordFile = under(d.GetCheck().GetPasswordFile())
		}
		for _, path := range append(softwareOf(d).paths, &d.CertificateFile, &d.KeyFile) {
			*path = under(*path)
		}
	}
	if raw.ProtectPeerPorts == nil {
		cfg.Peers.ProtectPorts = slices.ContainsFunc(cfg.Daemons, sharesUsers)
	}
	cfg.addPresetNeeds()
	cfg.Deliveries = deliveries(cfg.Daemons)
	return cfg
}

// fillFromJoin adds the certificate and the members that `roster agent join` stored,
// unless the config sets them.
func (c *Config) fillFromJoin() {
	own := identity.In(c.Dir)
	if !c.TLS.IsZero() || c.Dir == "" || !own.Exist() {
		return
	}
	c.TLS = own
	if m, err := setfile.Read(filepath.Join(c.Dir, setfile.Name)); err == nil && len(c.Members) == 0 {
		c.Members = m.Welcome.GetMembers()
	}
}

// emptyParts finds sections of the file that have no content.
func emptyParts(raw *filev1.AgentConfig) (f strictyaml.Findings) {
	if tls := raw.GetTls(); tls != nil && tls.GetCa()+tls.GetCert()+tls.GetKey() == "" {
		f.Add("", strictyaml.Path{"tls"}, "it names no file", "give `ca`, `cert` and `key`, or remove `tls`")
	}
	for i, d := range raw.GetDaemons() {
		if adopt := d.GetProcess().GetAdopt(); adopt != nil && adopt.GetPidFile() == "" {
			f.Add("", strictyaml.Path{"daemons"}.Item(i).To("process").To("adopt").To("pid_file"), "it names no file", "give `pid_file`, where the daemon writes its pid, or remove `adopt`")
		}
	}
	return f
}

// ReadPlace reads only the node id and the data folder. The rest of the file may be incomplete.
func ReadPlace(path string) (node, dir string, err error) {
	f, err := ReadFile(path)
	if err != nil {
		return "", "", err
	}
	place := f.Resolve(f.Content)
	if place.Node == "" || place.Dir == "" {
		return "", "", fmt.Errorf("%s: an agent that joins has an id and a data folder\n  fix: add `node: mail-1` and `dir: /var/lib/roster/agent`", path)
	}
	return place.Node, place.Dir, nil
}
