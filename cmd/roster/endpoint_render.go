package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"roster/client/identity"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/internal/render"
)

// renderer has the flags of `endpoint render`.
type renderer struct {
	sh                 *shell
	name, templateFile string
	ports              []string
	stale, watch       bool
	trials             render.Trials
	options            render.Options
	keeper             render.Keeper
	reporter           render.Reporter
	unusable           render.Unusable
	disabled           render.Disabled
	ownPorts           render.Ports
	format             render.Format
	// latest is the file that a watch rendered last.
	latest atomic.Pointer[render.File]
	// outcome is that of the last rendering. It is nil while no member answers.
	outcome atomic.Pointer[render.Seen]
	// again makes a watch render the file at once.
	again chan struct{}
}

func newEndpointRender(sh *shell) *cobra.Command {
	_, cmd := newRenderer(sh)
	return cmd
}

// newRenderer returns a renderer, and the command that sets its flags.
func newRenderer(sh *shell) (*renderer, *cobra.Command) {
	r := &renderer{sh: sh, options: render.Options{Host: render.ThisHost()}, again: make(chan struct{}, 1)}
	cmd := &cobra.Command{
		Use:   "render (--format FORMAT | --template FILE)",
		Short: "Write the config of a load balancer, or DNS records",
		Long: `Print a config that sends clients to the right nodes. The formats are:

    haproxy  a complete config for HAProxy
    nginx    a complete config for nginx
    zone     the DNS zone that the members publish
    records  the MX, SRV and TXT records that point your mail domain at that zone

In a balancer's config, each service has a backend with the service's name, at its usual port.
If the nodes also offer implicit TLS, the service has a second backend, such as imap-tls. The
balancer offers LMTP and outbound SMTP only if you give them a port with --port.

The command refuses a port that would be unsafe, and names the fix. If the file of --out has
such a port already, the port stays, and "roster status" is not OK.

To keep a file current, give --out and --watch. The command then runs until you stop it. Each
time the config changes, it does these steps:

1. It writes a new file, and tests it with the shell command of --check. In that command,
   {file} stands for the new file. Without {file}, the file is added as the last argument.
2. If the test passes, it replaces the old file.
3. It runs the shell command of --reload.

While no member answers, the file stays as it is, but temporary weights end. See
docs/operate/traffic.md.`,
		Example: `  roster endpoint render --format haproxy --https-cert /etc/haproxy/site.pem
  roster endpoint render --format haproxy --out /etc/haproxy/haproxy.cfg --watch \
    --check 'haproxy -c -f {file}' --reload 'systemctl reload haproxy'
  roster endpoint render --format records --domain example.org`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := r.validate(); err != nil {
				return err
			}
			if r.watch {
				return r.keepCurrent(cmd.Context())
			}
			return sh.withLink(r.once)(cmd, args)
		},
	}
	f := cmd.Flags()
	f.StringVar(&r.name, "format", "", "`format` of the file: "+strings.Join(render.Names(), ", "))
	f.StringVar(&r.templateFile, "template", "", "your own template `file`, instead of a format")
	f.StringSliceVar(&r.options.Bind, "bind", nil, "IP `address` at which the balancer listens; repeat the flag for more (default: all IPv4 and IPv6 addresses)")
	f.StringSliceVar(&r.ports, "port", nil, "the balancer's port for a backend, as `NAME=PORT`, such as imap-tls=1993; port 0 leaves the backend out")
	f.StringVar(&r.options.Region, "region", "", "prefer the nodes of this `region`; clients go to other regions only if this one has no node for them")
	f.StringVar(&r.options.HTTPSCert, "https-cert", "", "`file` with a certificate and its key, with which the balancer serves JMAP, WebDAV and Exchange")
	f.Bool("node-tls", false, "has no effect, since the balancer always uses TLS to the nodes")
	f.BoolVar(&r.options.AllowOneAddress, "allow-one-address", false, "also offer mail ports without the PROXY header, although one client can then slow or lock out all others")
	f.BoolVar(&r.options.AllowPlainPasswords, "allow-plain-passwords", false, "pass the passwords of web clients without TLS: at port 80, or with --https-cert to the nodes")
	f.BoolVar(&r.options.ACMEHTTP, "acme-http", false, "let HAProxy pass ACME challenges (HTTP-01) from its port 80 to the nodes")
	f.BoolVar(&r.options.Fragment, "fragment", false, "write only a part of a config, which HAProxy reads after your own config file")
	f.StringVar(&r.options.Socket, "socket", "", "give HAProxy a stats socket at this `path`, so that Roster can confirm reloads, and end the sessions of nodes that are down")
	f.StringVar(&r.options.Domain, "domain", "", "mail `domain` for --format records")
	f.StringVar(&r.keeper.Target.Path, "out", "", "write to this `file`")
	f.StringVar(&r.keeper.Target.Check, "check", "", "`command` that a new file must pass")
	f.StringVar(&r.keeper.Target.Reload, "reload", "", "`command` to run after the file has changed")
	f.BoolVar(&r.watch, "watch", false, "keep the file current")
	f.StringVar(&r.reporter.Name, "name", "", "with --watch, report to the members under this `name`, so that \"roster status\" warns if the file is out of date")
	f.StringVar(&r.reporter.SharedAddress, "shared-address", "", "with --name, tell \"roster doctor\" the IP `address` that this balancer shares with others")
	addStaleFlag(cmd, &r.stale)
	must(cmd.RegisterFlagCompletionFunc("format", cobra.FixedCompletions(render.Names(), cobra.ShellCompDirectiveNoFileComp)))
	return r, cmd
}

// isPlainPath matches the paths that need no quotes in any config.
var isPlainPath = regexp.MustCompile(`^(/[A-Za-z0-9._@+-]+)+/?$`).MatchString

// validate returns all mistakes in the flags, and reads the template.
func (r *renderer) validate() error {
	var faults []error
	fault := func(is bool, format string, a ...any) {
		if is {
			faults = append(faults, exit.Usagef(format, a...))
		}
	}
	names := strings.Join(render.Names(), ", ")
	switch {
	case (r.name == "") == (r.templateFile == ""):
		fault(true, "give either --format or --template; the formats are: %s", names)
	case r.name != "":
		r.format = render.Named(r.name)
		fault(r.format == nil, "--format %s does not exist; the formats are: %s", r.name, names)
	default:
		text, err := os.ReadFile(r.templateFile)
		if err == nil {
			r.format, err = render.Template(r.templateFile, text)
		}
		faults = append(faults, err)
	}
	for _, address := range r.options.Bind {
		ip, err := netip.ParseAddr(address)
		fault(err != nil || ip.Zone() != "", "--bind %s is not an IP address; fix: write one without a port, as 192.0.2.1 or ::", address)
	}
	r.options.Ports = make(map[string]uint16)
	for _, pair := range r.ports {
		name, number, _ := strings.Cut(pair, "=")
		port, err := strconv.ParseUint(number, 10, 16)
		fault(err != nil || strings.ContainsAny(name, " \r\n"), "--port %q is not NAME=PORT; fix: write a backend and a port up to 65535, as imap-tls=993", pair)
		r.options.Ports[name] = uint16(port)
	}
	r.validateBalancer(fault)
	t := r.keeper.Target
	fault(r.options.HTTPSCert != "" && !isPlainPath(r.options.HTTPSCert), "--https-cert %q cannot stand in a config; fix: give an absolute path without spaces or quotes", r.options.HTTPSCert)
	fault(t.Path == "" && (r.watch || t.Check != "" || t.Reload != ""), "--watch, --check and --reload need a file; fix: add --out FILE")
	fault(t.Path != "" && slices.Contains(strings.Fields(t.Check), t.Path) && !strings.Contains(t.Check, render.FileWord),
		"--check would test the old file; fix: write %s instead of %s", render.FileWord, t.Path)
	if t.Path != "" {
		folder, err := os.Stat(filepath.Dir(t.Path))
		fault(err != nil || !folder.IsDir(), "--out %s is in no folder that can be reached; fix: create %s, or correct the path", t.Path, filepath.Dir(t.Path))
		file, err := os.Stat(t.Path)
		fault(err == nil && !file.Mode().IsRegular(), "--out %s is not a regular file; fix: name one, or remove --out to print the text", t.Path)
		template, _ := os.Stat(r.templateFile) // nil is not a file
		fault(os.SameFile(file, template), "--out would replace the template; fix: name another file")
	}
	fault(r.watch && r.stale, "with --stale, a member that is behind could undo a change; fix: remove --stale")
	fault(r.sh.format != view.AsTable, "this command writes a config; fix: remove --output, and use `roster endpoint list` for JSON")
	return errors.Join(append(faults, r.validateDNS())...)
}

// validateBalancer passes each possible mistake in the flags for a balancer to fault.
func (r *renderer) validateBalancer(fault func(is bool, format string, a ...any)) {
	fault(r.options.Socket != "" && !isPlainPath(r.options.Socket), "--socket %q cannot stand in a config; fix: give an absolute path without spaces or quotes", r.options.Socket)
	fault(r.options.Fragment && r.name != "haproxy", "--fragment is for --format haproxy; fix: remove it")
	fault(r.options.ACMEHTTP && r.name != "haproxy", "--acme-http is for --format haproxy; fix: remove it")
	if shared := r.reporter.SharedAddress; shared != "" {
		ip, err := netip.ParseAddr(shared)
		fault(err != nil || ip.Zone() != "", "--shared-address %s is not an IP address; fix: write one without a port or a prefix length, such as 10.0.0.7", shared)
		r.reporter.SharedAddress = ip.Unmap().String()
	}
	fault(r.reporter.Name != "" && identity.ValidateName(r.reporter.Name) != nil, "--name %q is not a name; fix: use letters, digits and -", r.reporter.Name)
}

// once prints or installs the file.
func (r *renderer) once(ctx context.Context, link *connect.Link, _ []string) error {
	r.options.Once = true
	r.askForDisabled(ctx)
	file, err := r.chosen().Render(ctx, link)
	if err != nil {
		return err
	}
	for _, note := range file.Notes {
		if note.Kind != render.Refused { // the error has it
			say(r.sh.err, "note: %s", note.Text)
		}
	}
	if r.keeper.Target.Path == "" {
		_, err := r.sh.out.Write(file.Text)
		return err
	}
	result, err := r.keeper.Install(ctx, file)
	if result.Copy != "" {
		fmt.Fprintf(r.sh.err, "note: your own file is now %s\n", result.Copy)
	}
	switch {
	case err != nil:
		return err
	case result.Changed:
		r.sh.printLine("Wrote %s.", r.keeper.Target.Path)
	default:
		r.sh.printLine("%s is current.", r.keeper.Target.Path)
	}
	return file.Refusal()
}

// chosen returns the renderer that the flags ask for.
func (r *renderer) chosen() render.Renderer {
	options := r.options
	if path, err := filepath.Abs(r.keeper.Target.Path); err == nil && r.keeper.Target.Path != "" && isPlainPath(path) {
		options.PinFolder = path + ".nodes"
	}
	return render.Renderer{
		Format: r.format, Options: options, Path: r.keeper.Target.Path, Trials: &r.trials,
		Disabled: &r.disabled, Again: r.again,
		Stale: r.stale, Limit: r.sh.connect.Call,
	}
}
