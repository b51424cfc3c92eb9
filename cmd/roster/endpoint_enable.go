package main

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"roster/client/identity"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/keepalived"
	"roster/internal/render"
)

// balancerFlags has the flags of `endpoint render` for the packages of each balancer.
var balancerFlags = map[string][]string{
	"haproxy": {"--socket", render.DefaultSocket, "--out", "/etc/haproxy/haproxy.cfg", "--check", "haproxy -c -f {file}", "--reload", "systemctl reload-or-restart haproxy"},
	"nginx":   {"--out", "/etc/nginx/nginx.conf", "--check", "nginx -t -c {file}", "--reload", "systemctl reload-or-restart nginx"},
}

func newEndpointEnable(sh *shell) *cobra.Command {
	var shared string
	cmd := &cobra.Command{
		Use:   "enable haproxy|nginx TOKEN [-- FLAGS]",
		Short: "Keep the config of this host's balancer current, now and after each boot",
		Long: `Let Roster keep the config of a balancer current. Run this command on the balancer's host.
First create TOKEN with "roster token create balancer".

` + tokenHelp + `

The command does these steps:

1. It gets a certificate with which this host can read the cluster's state.
2. It waits until the nodes take the PROXY header from this host.
3. It writes the balancer's config. It keeps your old config file as NAME.before-roster.
4. It starts the systemd unit roster-render, which updates the config from now on.
5. With --shared-address, it sets up keepalived. Run the same command on each balancer.

FLAGS are flags of "roster endpoint render". The command saves them in ` + renderUnit.envFile() + `.`,
		Example: "  roster endpoint enable haproxy - -- --https-cert /etc/haproxy/site.pem",
		Args:    cobra.MinimumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			own := args[2:]
			if shared != "" {
				own = append(own, "--shared-address", shared)
			}
			r, flags, err := enableFlags(sh, args[0], own)
			if err != nil {
				return err
			}
			token, err := sh.parseToken(cmd.Context(), args[1], identity.Balancer)
			if err != nil {
				return err
			}
			if err := renderUnit.checkHost(cmd.Context(), "roster endpoint render --watch"); err != nil {
				return err
			}
			if _, err := exec.LookPath(args[0]); err != nil {
				return fmt.Errorf("%w\n  fix: install %s", err, args[0])
			}
			if err := r.validate(); err != nil {
				return err
			}
			sharing, err := planSharedAddress(cmd.Context(), sh, args[0], shared, r.options.Bind)
			if err != nil {
				return err
			}
			if err := renderUnit.join(cmd.Context(), sh, token, r.reporter.Name); err != nil {
				return err
			}
			refusing, err := awaitNodes(cmd.Context(), sh, token, r.reporter.Name)
			if err != nil {
				return err
			}
			if len(refusing) > 0 && sharing != "" {
				return fmt.Errorf("this balancer cannot use %s, so it must not get the shared address\n"+
					"  fix: do what the notes above say, and repeat this command with a new token", strings.Join(refusing, ", "))
			}
			return startBalancer(cmd.Context(), sh, flags, sharing)
		},
	}
	cmd.Flags().StringVar(&shared, "shared-address", "", "free IP `address` that clients dial; keepalived gives it to one working balancer")
	return cmd
}

// startBalancer starts the renderer, and keepalived if sharing has a config for it. A balancer without
// Roster's config must not get the shared address.
func startBalancer(ctx context.Context, sh *shell, flags []string, sharing string) error {
	if err := startRenderer(ctx, sh, flags); err != nil && sharing != "" {
		return fmt.Errorf("%w. Then run this command again, to set up keepalived", err)
	} else if err != nil {
		return err
	}
	written := renderUnit.files()
	if sharing != "" {
		if err := shareAddress(ctx, sh, sharing); err != nil {
			return err
		}
		written.Files = append(written.Files, keepalived.File)
	}
	return sh.printData(written)
}

// enableFlags returns the flags of the unit, and the renderer that they describe.
func enableFlags(sh *shell, program string, own []string) (*renderer, []string, error) {
	if balancerFlags[program] == nil {
		return nil, nil, exit.Usagef("%q is not a supported balancer\n  fix: write haproxy or nginx", program)
	}
	flags := slices.Concat([]string{"--format", program, "--name", shortHostName()}, balancerFlags[program], own)
	r, cmd := newRenderer(sh)
	if err := cmd.Flags().Parse(flags); err != nil {
		return nil, nil, fmt.Errorf("%w\n  fix: `roster endpoint render --help` lists the flags", err)
	}
	if rest := cmd.Flags().Args(); len(rest) > 0 {
		return nil, nil, exit.Usagef("%q is not a flag\n  fix: `roster endpoint render --help` lists the flags", rest[0])
	}
	if err := renderUnit.checkFlags(flags); err != nil {
		return nil, nil, fmt.Errorf("%w\n  fix: put the command into a script, and name that", err)
	}
	r.watch = true
	return r, flags, nil
}

// startRenderer saves the flags and starts the unit. It renders once before, so that the operator
// sees notes and errors.
func startRenderer(ctx context.Context, sh *shell, flags []string) error {
	if err := renderUnit.saveFlags(flags); err != nil {
		return err
	}
	if err := renderUnit.systemctl(ctx, "stop"); err != nil {
		return err
	}
	failed := renderUnit.runOnce(ctx, sh, append([]string{"endpoint", "render"}, flags...)...)
	if err := renderUnit.systemctl(ctx, "enable", "--now"); err != nil {
		return err
	}
	if failed != nil {
		return fmt.Errorf("the balancer does not run Roster's config yet\n  fix: correct the error above. The unit roster-render tries again by itself, with the flags in %s", renderUnit.envFile())
	}
	sh.printLine("The unit roster-render keeps the config current, now and after each boot.")
	return nil
}
