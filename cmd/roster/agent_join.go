package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"roster/agent"
	"roster/client"
	"roster/client/identity"
	"roster/cmd/internal/ask"
	"roster/proto/reasons"
)

func newAgentJoin(sh *shell) *cobra.Command {
	var path string
	var flags discoverFlags
	var start agentStartFlags
	cmd := &cobra.Command{
		Use:   "join TOKEN",
		Short: "Get a certificate for the agent of this host",
		Long: `Get a certificate for the agent of this host. To create the token, run
"roster token create agent". If TOKEN is "-", the command reads it from standard input, so
that other users of the host cannot see it.

The command stores the certificate and the members' addresses in the agent's data folder. So
the config file needs neither "tls" nor "members". The agent renews the certificate.

If there is no config file, the command writes the one of "roster agent discover". With this
file, the agent only reports: it does not start or stop anything. If you append your own list
"daemons" to the file, it replaces the discovered one. If no flag describes the host and nobody
answers the first question within 15 s, a daemon that needs an answer is only a comment in the
file. The command then names the flags that are missing.

With --start, every question needs an answer. The command then does the work of "roster agent
enable", and waits until the agent reports: for 2 minutes, or --timeout.

If the agent's certificate expired because it could not reach a member, run this command
again with a new token. The node's services continue to run.`,
		Example: "  roster agent join roster-agent-… --config /etc/roster/agent.yaml",
		Args:    arguments(1, 1),
	}
	addAgentConfigFlag(cmd, &path)
	flags.addTo(cmd)
	start.addTo(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		token, err := sh.parseToken(args[0], identity.Agent)
		if err != nil {
			return err
		}
		if err := start.check(cmd.Context(), path); err != nil {
			return err
		}
		_, err = os.Lstat(filepath.Dir(path))
		newFolder := errors.Is(err, fs.ErrNotExist)
		written, err := writeDiscovered(cmd.Context(), sh, &flags, path, start.wanted)
		if err != nil {
			return err
		}
		place, err := joinAgent(cmd.Context(), sh, token, path)
		if err != nil {
			if written {
				_ = os.Remove(path) // if it stays, the next attempt uses it
			}
			if written && newFolder {
				_ = os.Remove(filepath.Dir(path))
			}
			return err
		}
		result := writtenCertificate(identity.In(place.Dir))
		if written {
			sh.printLine("%s was written.", path)
			result.Files = append(result.Files, path)
		}
		sh.printLine("Node %s has a certificate of cluster %s.", place.Node, token.Cluster)
		warnOfMixedUsers(sh, path)
		if start.wanted {
			if err := startAgent(cmd.Context(), sh, start.act); err != nil {
				return err
			}
			printImportStep(sh)
			return sh.printData(result)
		}
		next := "roster agent --config " + path
		if path == cmd.Flag("config").DefValue && hasUnit("roster-agent") {
			next = "roster agent enable"
		}
		if flags.missing != "" {
			sh.printLine("Warning: the config lacks daemons of this host, because these answers are missing:\n%s"+
				"First complete it with these flags:  rm %s && roster agent discover --write --config %[2]s FLAGS", flags.missing, path)
		}
		sh.printLine("Start its agent:  %s", next)
		return sh.printData(result)
	}
	return cmd
}

func warnOfMixedUsers(sh *shell, path string) {
	config, _ := agent.LoadConfig(path) // the agent names its mistakes
	for _, d := range config.Daemons {
		if why := agent.MixesUsers(d); why != nil {
			sh.printProse("Warning: %s", reasons.Text(why))
			sh.printProse("If the pool has `users` already, send no clients here until `roster agent check` finds Dovecot ready for it.")
		}
	}
}

// firstAnswerWithin is how long `agent join` waits for a sign that a person is at the terminal.
const firstAnswerWithin = 15 * time.Second

// writeDiscovered writes a config if path does not exist, and reports whether it wrote one.
// Scripts for 0.1.0 answer no questions, even if they run on a terminal. So if neither a flag
// nor an answer describes the host, the config has only the daemons that are known completely.
// With needsAnswers, a missing answer is an error instead.
func writeDiscovered(ctx context.Context, sh *shell, flags *discoverFlags, path string, needsAnswers bool) (bool, error) {
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		if err == nil && (len(flags.Balancers)+len(flags.labels) > 0 || flags.Region+flags.Zone != "") {
			err = fmt.Errorf("%s exists, so --region, --zone, --label and --balancer would have no effect\n  fix: leave these flags out, and write the values into that file", path)
		}
		return false, err
	}
	described := needsAnswers || flags.given()
	_, text, err := flags.discover(ctx, func(question string) (string, error) {
		if described {
			return ask.Line(ctx, sh.in, sh.err, question)
		}
		if flags.missing == "" {
			if answer, err := ask.LineWithin(ctx, sh.in, sh.err, question, firstAnswerWithin); err == nil || ctx.Err() != nil {
				described = true
				return answer, err
			}
		}
		return "", agent.ErrUnanswered
	})
	switch {
	case err == nil:
		err = agent.WriteNewConfig(path, text)
		return err == nil, err
	case described || ctx.Err() != nil:
		return false, err
	}
	sh.printProse("Warning: the config gets no daemons: %v\n  Then delete the config, and run `roster agent discover --write`.", err)
	return agent.WriteFirstConfig(path)
}

// joinAgent gets and stores the certificate of the agent with this config file. The use of
// a token cannot be undone, so all checks come first.
func joinAgent(ctx context.Context, sh *shell, token identity.Token, path string) (agent.Place, error) {
	place, err := agent.ReadPlace(path)
	if err != nil {
		return place, err
	}
	clusterID, err := place.Check()
	if err != nil {
		return place, fmt.Errorf("join: %w", err)
	}
	ctx, cancel := sh.connect.Call(ctx)
	defer cancel()
	joined, err := client.Join(ctx, sh.joinConfig(clusterID), token, place.Node)
	if err == nil {
		err = place.Store(joined)
	}
	if err != nil {
		return place, fmt.Errorf("join: %w", explainOtherCluster(err, place.Dir, clusterID))
	}
	return place, nil
}
