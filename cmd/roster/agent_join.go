package main

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"roster/agent"
	"roster/client"
	"roster/client/identity"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
)

// agentJoin has the flags of `agent join`.
type agentJoin struct {
	sh       *shell
	path     string
	flags    discoverFlags
	start    agentStartFlags
	takeover takeoverFlags
	// repeatable means that it is no error if this host has joined, and its agent runs.
	repeatable bool
}

// tokenSource returns the token. A join calls it once, after its own checks and questions.
type tokenSource func() (identity.Token, error)

func newAgentJoin(sh *shell) *cobra.Command {
	j := &agentJoin{sh: sh}
	cmd := &cobra.Command{
		Use:   "join TOKEN",
		Short: "Join this mail host to a cluster",
		Long: `Join this mail host to a cluster. First create TOKEN with "roster token create agent".

` + tokenHelp + `

The command does these steps:

1. If the agent has no config file, the command finds the running mail daemons and writes one.
   It asks you for the values that it cannot find. With this config, the agent only reports,
   and starts or stops nothing.
2. It saves a certificate and the members' addresses in the agent's data folder. Later, the
   agent renews the certificate by itself.
3. With --balancer, it gives Postfix and Dovecot ports for the PROXY header, as "roster agent
   proxy-header" does. It shows these changes, and asks. In a script, confirm them with --yes.
4. With --start, it starts the agent, as "roster agent enable" does. It then waits until the
   agent reports to a member, for at most 2 minutes or --timeout.

In a script, give the values for step 1 as flags, such as --storage. Without such flags and
without --start, the command asks for the values. If no answer arrives within 15 s, it comments
out each daemon for which a value is missing. If you append your own list "daemons" to the
config, your list replaces the one that the command wrote.

--take-over is for a Stalwart with a systemd unit, whether it runs yet or not. If it runs, the
command needs its administrator's password, which you can type, or give with --password-file or
` + passwordVariable + `. See docs/mail-servers/stalwart/new.md.

If the agent's certificate has expired, run this command again with a new token. The node's
services continue to run.`,
		Example: "  roster agent join - --config /etc/roster/agent.yaml",
		Args:    arguments(1, 1),
	}
	j.addTo(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		token, err := sh.parseToken(cmd.Context(), args[0], identity.Agent)
		if err != nil {
			return err
		}
		result, err := j.run(cmd.Context(), func() (identity.Token, error) { return token, nil })
		if err != nil {
			return err
		}
		return sh.printData(result)
	}
	return cmd
}

func (j *agentJoin) addTo(cmd *cobra.Command) {
	addAgentConfigFlag(cmd, &j.path)
	j.flags.addTo(cmd)
	j.start.addTo(cmd)
	j.takeover.addTo(cmd)
}

func (j *agentJoin) run(ctx context.Context, token tokenSource) (*filev1.WrittenFiles, error) {
	if j.takeover.TakeOver && j.start.wanted {
		j.start.act = true
	}
	if err := j.start.check(ctx, j.path); err != nil {
		return nil, err
	}
	var made newFiles
	place, plan, err := j.join(ctx, token, &made)
	if err != nil {
		made.remove()
		return nil, err
	}
	for _, path := range made.files {
		j.sh.printLine("%s was written.", path)
	}
	who, _ := identity.In(place.Dir).Identity() // the join has written or read it
	j.sh.printLine("Node %s has a certificate of cluster %s.", place.Node, who.Cluster)
	if !j.takeover.given() && len(made.files) > 0 {
		agent.NoteRunningServer(ctx, j.path)
	}
	if err := runSetup(ctx, j.sh, plan); err != nil {
		return nil, err
	}
	if err := j.offerHeader(ctx); err != nil {
		return nil, err
	}
	if j.start.wanted {
		if err := startAgent(ctx, j.sh, j.start.act); err != nil {
			return nil, err
		}
	}
	switch {
	case !j.start.wanted:
		j.printStartStep()
	case plan.NothingRuns:
		j.sh.printNext("Once all nodes have joined, activate them as an admin, and apply a topology:", "roster node activate "+place.Node)
	default:
		printImportStep(j.sh)
	}
	result := writtenCertificate(identity.In(place.Dir))
	result.Files = append(result.Files, made.files...)
	return result, nil
}

// join writes a missing config, lets the operator confirm further changes, and gets the certificate.
func (j *agentJoin) join(ctx context.Context, source tokenSource, made *newFiles) (place agent.Place, plan agent.SetupPlan, err error) {
	if err := j.ensureConfig(ctx, made); err != nil {
		return place, plan, err
	}
	if plan, err = j.takeover.agreedPlan(ctx, j.sh, j.path, &j.flags); err != nil {
		return place, plan, err
	}
	if place, err = agent.ReadPlace(j.path); err != nil {
		return place, plan, err
	}
	token, err := source()
	if err != nil {
		return place, plan, err
	}
	if j.takeover.given() && hasJoined(place, token) {
		return place, plan, nil
	}
	err = joinAgent(ctx, j.sh, token, place)
	if j.repeatable && client.Reason(err) == reasons.NodeInUse && hasJoined(place, token) {
		return place, plan, nil
	}
	return place, plan, err
}

// hasJoined reports whether a node has a valid certificate from an authority that the token names.
func hasJoined(place agent.Place, token identity.Token) bool {
	files := identity.In(place.Dir)
	who, err := files.Identity()
	sameIssuer := slices.ContainsFunc(token.Fingerprints, func(sum []byte) bool { return bytes.Equal(sum, files.Issuer()) })
	return err == nil && who.Name == place.Node && sameIssuer && !files.Expired()
}

func (j *agentJoin) printStartStep() {
	next := "roster agent --config " + j.path
	if j.path == defaultAgentConfig && hasUnit("roster-agent") {
		next = "roster agent enable"
		if j.takeover.TakeOver {
			next += " --act"
		}
	}
	if j.flags.missing != "" {
		j.sh.printLine("Warning: the config lacks daemons of this host, because these answers are missing:\n%s"+
			"First complete it with these flags:  rm %s && roster agent discover --write --config %[2]s FLAGS", j.flags.missing, j.path)
	}
	j.sh.printLine("Start its agent:  %s", next)
}

// joinAgent gets and stores the certificate of an agent. The use of
// a token cannot be undone, so all checks come first.
func joinAgent(ctx context.Context, sh *shell, token identity.Token, place agent.Place) error {
	clusterID, err := place.Check()
	if err != nil {
		return fmt.Errorf("join: %w", err)
	}
	ctx, cancel := sh.connect.Call(ctx)
	defer cancel()
	joined, err := client.Join(ctx, sh.joinConfig(clusterID), token, place.Node)
	if err == nil {
		err = place.Store(joined)
	}
	if err != nil {
		return fmt.Errorf("join: %w", explainOtherCluster(err, place.Dir, clusterID))
	}
	return nil
}
