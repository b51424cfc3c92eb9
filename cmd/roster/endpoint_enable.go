package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/google/renameio/v2"
	"github.com/spf13/cobra"

	"roster/client"
	"roster/client/identity"
	"roster/cmd/internal/contexts"
	"roster/internal/render"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
)

// These are the files that the unit roster-render reads.
const (
	renderEnv  = "/etc/roster/render.env"
	renderUser = "/etc/roster/render/roster"
)

// balancerFlags has the flags of `endpoint render` for the packages of each balancer.
var balancerFlags = map[string][]string{
	"haproxy": {"--socket", render.DefaultSocket, "--out", "/etc/haproxy/haproxy.cfg", "--check", "haproxy -c -f {file}", "--reload", "systemctl reload-or-restart haproxy"},
	"nginx":   {"--out", "/etc/nginx/nginx.conf", "--check", "nginx -t -c {file}", "--reload", "systemctl reload-or-restart nginx"},
}

func newEndpointEnable(sh *shell) *cobra.Command {
	return &cobra.Command{
		Use:   "enable haproxy|nginx TOKEN [-- FLAGS]",
		Short: "Keep the config of this host's balancer current, now and after each boot",
		Long: `Get a viewer's certificate for this host, write the balancer's config, and start the unit
roster-render. To create the token, run "roster token create viewer". If TOKEN is "-", the
command reads it from standard input.

FLAGS are those of "roster endpoint render". They are saved in ` + renderEnv + `. Your own
config is kept beside the new one, as NAME.before-roster.`,
		Example: "  roster endpoint enable haproxy roster-viewer-… -- --https-cert /etc/haproxy/site.pem",
		Args:    cobra.MinimumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			r, flags, err := enableFlags(sh, args[0], args[2:])
			if err != nil {
				return err
			}
			token, err := sh.parseToken(args[1], identity.Viewer)
			if err != nil {
				return err
			}
			if !hasUnit("roster-render") || os.Geteuid() != 0 {
				return errors.New("this command needs root, systemd and Roster's package\n  fix: install the package and run it as root, or run `roster endpoint render --watch` yourself")
			}
			if _, err := exec.LookPath(args[0]); err != nil {
				return fmt.Errorf("%w\n  fix: install %s", err, args[0])
			}
			if err := r.validate(); err != nil {
				return err
			}
			if err := joinViewer(cmd.Context(), sh, token, r.reporter.Name); err != nil {
				return err
			}
			return startRenderer(cmd.Context(), sh, flags)
		},
	}
}

// enableFlags returns the flags of the unit, and the renderer that they describe.
func enableFlags(sh *shell, program string, own []string) (*renderer, []string, error) {
	if balancerFlags[program] == nil {
		return nil, nil, fmt.Errorf("%q is not a supported balancer\n  fix: write haproxy or nginx", program)
	}
	host, _ := os.Hostname() // an empty name is reported below
	host, _, _ = strings.Cut(host, ".")
	flags := slices.Concat([]string{"--format", program, "--name", strings.ToLower(host)}, balancerFlags[program])
	hasBind := slices.ContainsFunc(own, func(flag string) bool { return strings.HasPrefix(flag, "--bind") })
	if addresses, _ := os.ReadFile("/proc/net/if_inet6"); !hasBind && len(addresses) > 0 {
		flags = append(flags, "--bind", "0.0.0.0,::")
	}
	flags = append(flags, own...)
	r, cmd := newRenderer(sh)
	if err := cmd.Flags().Parse(flags); err != nil {
		return nil, nil, fmt.Errorf("%w\n  fix: `roster endpoint render --help` lists the flags", err)
	}
	if rest := cmd.Flags().Args(); len(rest) > 0 {
		return nil, nil, fmt.Errorf("%q is not a flag\n  fix: `roster endpoint render --help` lists the flags", rest[0])
	}
	if i := slices.IndexFunc(flags, func(flag string) bool { return strings.ContainsAny(flag, "'\"\\$`\r\n") }); i >= 0 {
		return nil, nil, fmt.Errorf("%q cannot stand in %s\n  fix: put the command into a script, and name that", flags[i], renderEnv)
	}
	r.watch = true
	return r, flags, nil
}

// joinViewer gets and stores the unit's certificate.
func joinViewer(ctx context.Context, sh *shell, token identity.Token, name string) error {
	if err := errors.Join(os.MkdirAll(renderUser, 0o700), identity.In(renderUser).CheckReplace()); err != nil {
		return err
	}
	ctx, cancel := sh.connect.Call(ctx)
	defer cancel()
	joined, err := client.Join(ctx, sh.joinConfig(""), token, name)
	if client.Reason(err) == reasons.RendererExists && hasHostCertificate(identity.In(renderUser), token.Cluster, name) {
		sh.printLine("This host keeps its certificate. The token was not used.")
		return nil
	}
	if err == nil {
		err = joined.Store(renderUser)
	}
	if err != nil {
		return fmt.Errorf("join: %w", err)
	}
	config, own := filepath.Join(renderUser, "config.yaml"), identity.In("")
	if err := os.Remove(config); err != nil && !errors.Is(err, fs.ErrNotExist) { // it may be for another cluster
		return err
	}
	return contexts.Save(config, &filev1.Context{Name: joined.GetCluster(), Members: joined.GetMembers(), Ca: own.CA, Cert: own.Cert, Key: own.Key})
}

// hasHostCertificate reports whether the files have the certificate that a viewer's token gives to a name.
func hasHostCertificate(files identity.Files, cluster, name string) bool {
	leaf, err := files.Leaf()
	if err != nil || time.Now().After(leaf.NotAfter) {
		return false
	}
	who, err := identity.FromCertificate(leaf)
	return err == nil && who == identity.Identity{Cluster: cluster, Role: identity.Viewer, Name: render.HostPrefix + name}
}

// startRenderer saves the flags and starts the unit. It renders once before, so that the operator
// sees notes and errors.
func startRenderer(ctx context.Context, sh *shell, flags []string) error {
	text := "ROSTER_RENDER_FLAGS=\"'" + strings.Join(flags, "' '") + "'\"\n"
	if err := renameio.WriteFile(renderEnv, []byte(text), 0o644); err != nil {
		return err
	}
	systemctl := func(args ...string) error {
		if out, err := exec.CommandContext(ctx, "systemctl", append(args, "roster-render")...).CombinedOutput(); err != nil {
			return fmt.Errorf("systemctl %s: %w: %s\n  fix: read `journalctl -u roster-render`", args[0], err, out)
		}
		return nil
	}
	if err := systemctl("stop"); err != nil {
		return err
	}
	once := exec.CommandContext(ctx, "/proc/self/exe", append([]string{"endpoint", "render"}, flags...)...)
	once.Env = []string{"PATH=" + os.Getenv("PATH"), "XDG_CONFIG_HOME=" + filepath.Dir(renderUser)}
	once.Stdout, once.Stderr = sh.err, sh.err
	failed := once.Run()
	if err := systemctl("enable", "--now"); err != nil {
		return err
	}
	if failed != nil {
		return fmt.Errorf("the balancer does not run Roster's config yet\n  fix: correct the error above. The unit roster-render tries again by itself, with the flags in %s", renderEnv)
	}
	sh.printLine("The unit roster-render keeps the config current, now and after each boot.")
	return sh.printData(&filev1.WrittenFiles{Files: []string{renderUser, renderEnv}})
}
