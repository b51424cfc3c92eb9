package cluster

import (
	"path/filepath"

	"roster/client/identity"
)

// This file has the commands that the package itself runs.

func (c *Cluster) authority() string { return filepath.Join(c.Dir, "ca") }

func (c *Cluster) makeAuthority() {
	c.t.Helper()
	Run(c.t, "certs", "ca", "--cluster", c.Name, "--dir", c.authority()).OK(c.t)
}

func (c *Cluster) issue(role, name string) Files {
	c.t.Helper()
	args, kind := []string{"--dir", c.authority()}, role
	if identity.Role(role).IsUser() {
		args, kind = append(args, "--role", role), "user"
	}
	Run(c.t, append([]string{"certs", kind, name}, args...)...).OK(c.t)
	base := filepath.Join(c.authority(), kind+"-"+name)
	return Files{CA: filepath.Join(c.authority(), "ca.pem"), Cert: base + ".pem", Key: base + "-key.pem"}
}

// tls returns the flags for the certificate of an identity.
func (c *Cluster) tls(role, name string) []string {
	if !c.external {
		return nil
	}
	files := c.Certs(role, name)
	return []string{"--ca", files.CA, "--cert", files.Cert, "--key", files.Key}
}

func (m *Member) init(c *Cluster) {
	c.t.Helper()
	args := []string{
		"init", "--data", m.Data, "--cluster", c.Name, "--name", m.Name,
		"--address", m.Address, "--raft-address", m.RaftAddress, "--profile", c.profile,
	}
	if c.validity != 0 {
		args = append(args, "--own-authority", "--certificate-validity", c.validity.String()) // 0.5.0 needs the first flag
	} else if !c.external {
		args = append(args, "--no-certificates")
	}
	Run(c.t, append(args, c.tls("member", m.Name)...)...).OK(c.t)
}

func (m *Member) join(c *Cluster) {
	c.t.Helper()
	args := []string{
		"join", "--data", m.Data, "--name", m.Name,
		"--address", m.Address, "--raft-address", m.RaftAddress, "--member", c.Members[0].Address,
	}
	if c.validity != 0 {
		args = append(args, c.Token("member"))
	}
	Run(c.t, append(args, c.tls("member", m.Name)...)...).OK(c.t)
}

func (m *Member) serverArgv(c *Cluster, name string) []string {
	argv := []string{Binary(c.t), "server", "--data", m.Data}
	if c.beat != 0 {
		argv = append(argv, "--heartbeat", c.beat.String())
	}
	if m.HTTPAddress != "" {
		argv = append(argv, "--http-listen", m.HTTPAddress)
	}
	argv = append(argv, c.tls("member", name)...)
	if m.place.Within != nil {
		argv = m.place.Within(argv...)
	}
	return argv
}

func (a *Agent) argv(c *Cluster, config string) []string {
	return []string{Binary(c.t), "agent", "--config", config}
}

// UserFlags returns the flags for the operator's certificate, for a command that also
// names a member.
func (c *Cluster) UserFlags() []string { return c.tls("admin", "ann") }
