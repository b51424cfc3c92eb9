package main

import (
	"strings"

	"github.com/spf13/cobra"

	"roster/cmd/internal/clidoc"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/view"
)

func newContext(sh *shell) *cobra.Command {
	cmd := group("context", "List and choose the clusters that commands connect to",
		`A context tells commands how to connect to one cluster. It has the addresses of the members,
and your certificate. To use another context than the current one, give --context or set
ROSTER_CONTEXT.

Your own contexts are in ~/.config/roster/config.yaml. The contexts for all users of this host
are in `+connect.HostFile+`. If both files have a context with the same name, commands use
yours. Such a file looks like this:

    current: mail
    contexts:
      - name: mail
        members: [m1.example.net:7401, m2.example.net:7401]
        ca: ca.pem
        cert: user-ann.pem
        key: user-ann-key.pem

The keys are:

    current    the context that commands use; default: the first one
    contexts   the list of contexts, each with the keys below
    name       required and unique; usually the cluster's name
    members    required: API addresses of some or all members, as host:port
    ca         file with the certificate of the cluster's authority
    cert, key  files with your certificate and its key

Give all of ca, cert and key. Leave them out only for a cluster on a loopback address. Relative
paths start at the folder of the file.

On a member's host, root needs no file: it has a context with the cluster's name, as an admin.

Commands take their settings from these places, in order of priority:

1. Flags such as --member. Each flag replaces only its own value.
2. The variables ROSTER_MEMBERS, ROSTER_CA, ROSTER_CERT and ROSTER_KEY. If one of them is set,
   commands use no context.
3. The context.

Each command saves the current addresses of the members in the context. So a context still
works after you have replaced the members. In two cases, the addresses go into
~/.config/roster/members.json instead:

- You have edited the context's file.
- None of the context's addresses belongs to a member. For example, it names only a balancer.`,
		newContextList(sh), newContextUse(sh))
	cmd.Annotations = map[string]string{clidoc.Topic: "Contexts"}
	return cmd
}

func newContextList(sh *shell) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the contexts. A star marks the current one",
		RunE: func(*cobra.Command, []string) error {
			known, err := connect.LoadContexts()
			if err != nil {
				return err
			}
			return sh.print(known.ClientConfig, func(look view.Look) string { return view.Contexts(look, known.ClientConfig, known.Files) })
		},
	}
}

func newContextUse(sh *shell) *cobra.Command {
	return &cobra.Command{
		Use:     "use NAME",
		Short:   "Choose the cluster that commands connect to",
		Example: "  roster context use mail",
		Args:    arguments(1, 1),
		ValidArgsFunction: func(_ *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			return completeContext(nil, nil, typed)
		},
		RunE: func(_ *cobra.Command, args []string) error {
			if err := connect.UseContext(args[0]); err != nil {
				return err
			}
			known, err := connect.LoadContexts()
			if err != nil {
				return err
			}
			return sh.printData(known.ClientConfig)
		},
	}
}

func completeContext(_ *cobra.Command, _ []string, typed string) (names []string, _ cobra.ShellCompDirective) {
	known, err := connect.LoadContexts()
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	for _, c := range known.GetContexts() {
		if strings.HasPrefix(c.GetName(), typed) {
			names = append(names, c.GetName())
		}
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}
