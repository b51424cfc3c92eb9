package v015

import (
	"context"
	"fmt"
	"strconv"

	"roster/agent/daemon/process"
	"roster/agent/internal/mailserver/stalwart/local"
)

// Arguments writes the config, and returns the arguments and the environment for a new process.
func (v *Series) Arguments(ctx context.Context, i process.Instance) (argv, env []string, err error) {
	source, node, err := v.startSettings(v.Variables())
	if err != nil {
		return nil, nil, err
	}
	other := v.Current(ctx)
	if other.PID != 0 {
		_ = v.ClaimNode(ctx, v.API(other)) // a claim needs the API of a running process
	}
	if err := v.nodeTaken(source["cluster.node-id"]); err != nil {
		return nil, nil, err
	}
	if other.PID != 0 && !other.Ours() && source["server.socket.reuse-port"] != "true" {
		return nil, nil, fmt.Errorf("process %d does not share its ports, so no other can take its place without a gap: set server.socket.reuse-port = true in %s and restart Stalwart once, or write `change_mode: restart` for this daemon in this agent's config",
			other.PID, v.Config.GetConfig())
	}
	all, err := source.forRoster(v.Spec.Services, v.Spec.Names(), true)
	if err != nil {
		return nil, nil, err
	}
	now, err := source.forRoster(v.Spec.Services, v.Opened(i.Services), v.Sends())
	if err != nil {
		return nil, nil, err
	}
	if err := refresh(v.file(), all, now, v.UID, v.GID); err != nil {
		return nil, nil, err
	}
	if i.Name == "b" {
		node += maxNodeID + 1
	}
	return []string{"--config", v.file()}, []string{nodeVariable + "=" + strconv.Itoa(node)}, nil
}

// FilesOfStart returns the config that Arguments writes.
func (v *Series) FilesOfStart() []string { return []string{v.file()} }

// StartFault returns the error that Arguments would return with these variables. It changes nothing.
func (v *Series) StartFault(_ context.Context, _ local.Process, variables map[string]string) error {
	source, _, err := v.startSettings(variables)
	if err == nil {
		_, err = source.forRoster(v.Spec.Services, v.Spec.Names(), true)
	}
	return err
}

// startSettings returns the operator's config and the node id in it, if a process can start with them.
func (v *Series) startSettings(variables map[string]string) (source settings, node int, err error) {
	if source, err = readSettings(v.Config.GetConfig()); err != nil {
		return nil, 0, err
	}
	source.expand(variables)
	node, err = strconv.Atoi(source["cluster.node-id"])
	if err != nil || node < 1 || node > maxNodeID {
		return nil, 0, fmt.Errorf("cluster.node-id in %s is %q: give each node of the cluster a number of its own from 1 to %d there; two nodes with one number lose each other's messages",
			v.Config.GetConfig(), source["cluster.node-id"], maxNodeID)
	}
	return source, node, local.CheckFQDN(source["server.hostname"], "server.hostname in "+v.Config.GetConfig())
}
