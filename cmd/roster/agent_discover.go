package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"roster/agent"
	"roster/cmd/internal/terminal"
	"roster/cmd/internal/view"
	filev1 "roster/proto/roster/file/v1"
)

// discoverFlags has the answers that a script gives to the questions of a discovery.
type discoverFlags struct {
	agent.Discovery
	labels  []string
	answers map[string]*string
	// missing has a line for each question without an answer.
	missing string
	// savePassword asks for Stalwart's password, and returns the file that has it. It may be nil.
	savePassword func() (path string, err error)
}

// ensurePassword answers the question for the password's file with savePassword, unless a flag answers it.
func (f *discoverFlags) ensurePassword() (err error) {
	if file := f.answers["password-file"]; *file == "" && f.savePassword != nil {
		*file, err = f.savePassword()
	}
	return err
}

func (f *discoverFlags) addTo(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.Node, "node", "", "`id` of the node (default: the host's name)")
	cmd.Flags().StringSliceVar(&f.Hosts, "host", nil, "`address` at which clients reach a daemon that listens on all addresses (default: the host's first IPv4 and first IPv6 address)")
	cmd.Flags().StringSliceVar(&f.Balancers, "balancer", nil, "`address` or network of balancers that do not join with a balancer's token; they may then ask the agent at port 7410 which services are ready")
	cmd.Flags().StringVar(&f.Region, "region", "", "`name` of the node's region")
	cmd.Flags().StringVar(&f.Zone, "zone", "", "`name` of the node's zone")
	cmd.Flags().StringSliceVar(&f.labels, "label", nil, "give the node the label `key=value`; separate several with commas")
	f.answers = map[string]*string{
		"storage":       cmd.Flags().String("storage", "", "where the mailboxes are: local, or the `name` of a store that other nodes use too"),
		"admin":         cmd.Flags().String("admin", "", "`login` of Stalwart's administrator"),
		"password-file": cmd.Flags().String("password-file", "", "`file` with the password of Stalwart's administrator"),
	}
}

// given reports whether any flag describes the host.
func (f *discoverFlags) given() bool {
	return len(f.Hosts)+len(f.Balancers)+len(f.labels) > 0 || f.Node+f.Region+f.Zone+*f.answers["storage"]+*f.answers["admin"]+*f.answers["password-file"] != ""
}

// discover describes the host. It calls askFor with each question that no flag answers.
func (f *discoverFlags) discover(ctx context.Context, askFor func(question string) (string, error)) (_ *filev1.AgentConfig, _ []byte, err error) {
	if f.Labels, err = parseLabels(f.labels, nil); err != nil {
		return nil, nil, err
	}
	f.Answer = func(key, question string) (answer string, err error) {
		if key == "password-file" {
			if err := f.ensurePassword(); err != nil {
				return "", err
			}
		}
		for answer = *f.answers[key]; answer == "" && err == nil; {
			answer, err = askFor(question)
		}
		if err != nil {
			f.missing += fmt.Sprintf("  --%s: %s\n", key, question)
			return "", fmt.Errorf("%w: %s\n  fix: answer with --%s", err, question, key)
		}
		if key == "password-file" {
			return filepath.Abs(answer)
		}
		return answer, nil
	}
	return f.Discover(ctx)
}

func newAgentDiscover(sh *shell) *cobra.Command {
	var path string
	var write bool
	var flags discoverFlags
	cmd := &cobra.Command{
		Use:   "discover",
		Short: "Describe the mail daemons of this host as an agent's config",
		Long: `Find the mail daemons that run on this host, and print an agent's config for them. Run the
command as root. It changes nothing, unless you add --write.

The command finds Stalwart, Dovecot, Postfix, Cyrus, Apache and Radicale. It asks you for the
values that it cannot find, such as the store.

With the new config, the agent only observes: it reports what runs, and starts or stops
nothing.`,
		Example: "  roster agent discover --storage local --write",
	}
	addAgentConfigFlag(cmd, &path)
	flags.addTo(cmd)
	cmd.Flags().BoolVar(&write, "write", false, "write the config file, which must not exist")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if _, err := os.Lstat(path); write && err == nil {
			return fmt.Errorf("%s exists already\n  fix: move it away, or leave out --write and compare", path)
		}
		config, text, err := flags.discover(cmd.Context(), func(question string) (string, error) {
			return terminal.AskLine(cmd.Context(), sh.in, sh.err, question)
		})
		if err != nil {
			return err
		}
		if !write {
			return sh.printPlain(config, func(view.Look) string { return string(text) })
		}
		if err := agent.WriteNewConfig(path, text); err != nil {
			return err
		}
		sh.printLine("%s was written.", path)
		return sh.printData(config)
	}
	return cmd
}
