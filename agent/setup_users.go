package agent

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/agent/config"
	"roster/agent/watch/users"
)

// PlanFence plans how a program becomes the fence in the config at path. It changes nothing. The agent will
// call the program with "off" or "status", and a node.
func PlanFence(path, program string) (plan SetupPlan, _ error) {
	file, err := config.ReadFile(path)
	if err != nil {
		return plan, err
	}
	if program, err = filepath.Abs(program); err != nil {
		return plan, err
	}
	if _, err := exec.LookPath(program); err != nil {
		return plan, fmt.Errorf("the fence cannot run: %w\n  fix: write %s, and run `chmod 700 %[2]s`", err, program)
	}
	next := proto.CloneOf(file.Content)
	next.Fence = []string{program, "off", users.FencedNode}
	next.FenceTest = []string{program, "status", users.FencedNode}
	if !proto.Equal(next, file.Content) {
		text := fmt.Sprintf("Write the fence `%s`, and its test `%s`, into %s.", strings.Join(next.GetFence(), " "), strings.Join(next.GetFenceTest(), " "), path)
		plan.Add(text, func(context.Context) error { return file.Replace(next) })
	}
	return plan, nil
}

// PlanUsers plans the changes to Dovecot's config that a pool with `users` needs. It changes nothing. The steps
// need a running agent that may act. askPassword returns the password for doveadm, if Dovecot has none.
func PlanUsers(ctx context.Context, cfg Config, askPassword func() (string, error)) (plan SetupPlan, _ error) {
	a, err := New(cfg)
	if err != nil {
		return plan, err
	}
	for _, d := range cfg.Daemons {
		if config.KeepsUsers(cfg, d) {
			spec := a.specOf(d, filepath.Join(cfg.Dir, "daemons"), "")
			plan.Steps, err = users.Plan(ctx, a.watchedDaemon(d, spec, nil), askPassword)
			return plan, err
		}
	}
	return plan, fmt.Errorf("%w\n  fix: give Dovecot's entry a `storage` that is not local, with the same name on all nodes", users.ErrNotKept)
}
