package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"roster/agent"
	"roster/cmd/internal/terminal"
)

// ensureConfig writes the agent's config, unless it exists.
func (j *agentJoin) ensureConfig(ctx context.Context, made *newFiles) error {
	if _, err := os.Lstat(j.path); err == nil {
		return j.checkAgainstConfig()
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	made.noteFolder(filepath.Dir(j.path))
	if j.takeover.given() {
		j.flags.savePassword = func() (string, error) { return savePassword(ctx, j.sh, j.path, made) }
	}
	// Without --admin, only a Stalwart that runs needs a password.
	if *j.flags.answers["admin"] != "" {
		if err := j.flags.ensurePassword(); err != nil {
			return err
		}
	}
	if err := writeDiscovered(ctx, j.sh, &j.flags, j.path, j.start.wanted); err != nil {
		return err
	}
	made.files = append(made.files, j.path)
	return nil
}

// checkAgainstConfig returns an error if a flag differs from an existing config, and would not change it.
func (j *agentJoin) checkAgainstConfig() error {
	f, edits := &j.flags, j.takeover.given()
	config, _ := agent.LoadConfig(j.path) // it may be incomplete before the join
	labels, err := parseLabels(f.labels, nil)
	if err != nil {
		return err
	}
	isUnused := func(host string) bool { return !hasEndpointAt(config, host) }
	var flag string
	switch {
	case f.Region != "" && f.Region != config.Claims.GetRegion():
		flag = "--region"
	case f.Zone != "" && f.Zone != config.Claims.GetZone():
		flag = "--zone"
	case len(labels) > 0 && !maps.Equal(labels, config.Claims.GetLabels()):
		flag = "--label"
	case !edits && len(f.Balancers) > 0 && !slices.Equal(f.Balancers, config.Balancer.GetAllow()):
		flag = "--balancer"
	// A script that repeats its join may give the next two flags again.
	case edits && f.Node != "" && f.Node != config.Node:
		flag = "--node"
	case edits && slices.ContainsFunc(f.Hosts, isUnused):
		flag = "--host"
	default:
		return nil
	}
	return fmt.Errorf("%s exists, so %s would have no effect\n  fix: leave this flag out, and write the value into that file", j.path, flag)
}

func hasEndpointAt(config agent.Config, host string) bool {
	for _, d := range config.Daemons {
		for _, s := range d.GetServices() {
			for _, e := range s.GetEndpoints() {
				if e.GetHost() == host {
					return true
				}
			}
		}
	}
	return false
}

// firstAnswerWithin is how long `agent join` waits for a sign that a person is at the terminal.
const firstAnswerWithin = 15 * time.Second

// writeDiscovered writes a new config.
// A script answers no questions, even if it runs on a terminal. So if neither a flag
// nor an answer describes the host, the config has only the daemons that are known completely.
// With needsAnswers, a missing answer is an error instead.
func writeDiscovered(ctx context.Context, sh *shell, flags *discoverFlags, path string, needsAnswers bool) error {
	described := needsAnswers || flags.given()
	_, text, err := flags.discover(ctx, func(question string) (string, error) {
		if described {
			return terminal.AskLine(ctx, sh.in, sh.err, question)
		}
		if flags.missing == "" {
			if answer, err := terminal.AskLineWithin(ctx, sh.in, sh.err, question, firstAnswerWithin); err == nil || ctx.Err() != nil {
				described = true
				return answer, err
			}
		}
		return "", agent.ErrUnanswered
	})
	switch {
	case err == nil:
		return agent.WriteNewConfig(path, text)
	case described || ctx.Err() != nil:
		return err
	}
	sh.printProse("Warning: the config gets no daemons: %v\n  Then delete the config, and run `roster agent discover --write`.", err)
	_, err = agent.WriteFirstConfig(path)
	return err
}

// newFiles lists what a join has created, and removes if it fails.
type newFiles struct{ files, folders []string }

// noteFolder must be called before the folder may be created.
func (n *newFiles) noteFolder(dir string) {
	if _, err := os.Lstat(dir); errors.Is(err, fs.ErrNotExist) {
		n.folders = append(n.folders, dir)
	}
}

func (n *newFiles) remove() {
	for _, path := range slices.Concat(n.files, n.folders) {
		_ = os.Remove(path) // if it stays, the next attempt uses it
	}
}
