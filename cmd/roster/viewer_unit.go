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

	"roster/client"
	"roster/client/identity"
	"roster/cmd/internal/connect"
	"roster/proto/atomicfile"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
)

// viewerUnit is a packaged unit that runs one command with a viewer's certificate.
type viewerUnit string

const (
	renderUnit viewerUnit = "render"
	verifyUnit viewerUnit = "verify"
)

func (u viewerUnit) name() string { return "roster-" + string(u) }

// envFile has the unit's flags.
func (u viewerUnit) envFile() string { return "/etc/roster/" + string(u) + ".env" }

// userFolder has the unit's certificate and context.
func (u viewerUnit) userFolder() string { return "/etc/roster/" + string(u) + "/roster" }

func (u viewerUnit) files() *filev1.WrittenFiles {
	return &filev1.WrittenFiles{Files: []string{u.userFolder(), u.envFile()}}
}

// checkHost returns an error unless this process can start the unit, which runs a command.
func (u viewerUnit) checkHost(ctx context.Context, command string) error {
	return packagedUnit(u.name()).checkHost(ctx, "run `"+command+"` yourself")
}

// shortHostName returns the name under which a unit reports by default. It may be empty.
func shortHostName() string {
	host, _ := os.Hostname() // the check of the flags refuses an empty name
	host, _, _ = strings.Cut(host, ".")
	return strings.ToLower(host)
}

// checkFlags returns an error if saveFlags cannot quote a flag.
func (u viewerUnit) checkFlags(flags []string) error {
	if i := slices.IndexFunc(flags, cannotQuote); i >= 0 {
		return fmt.Errorf("%q cannot stand in %s", flags[i], u.envFile())
	}
	return nil
}

func cannotQuote(word string) bool { return strings.ContainsAny(word, "'\"\\$`\r\n") }

func (u viewerUnit) saveFlags(flags []string) error {
	text := fmt.Sprintf("ROSTER_%s_FLAGS=\"'%s'\"\n", strings.ToUpper(string(u)), strings.Join(flags, "' '"))
	return atomicfile.Write(u.envFile(), []byte(text), 0o644)
}

func (u viewerUnit) systemctl(ctx context.Context, args ...string) error {
	return packagedUnit(u.name()).systemctl(ctx, args...)
}

// runOnce runs this program with the unit's certificate, and shows its output.
func (u viewerUnit) runOnce(ctx context.Context, sh *shell, args ...string) error {
	once := exec.CommandContext(ctx, "/proc/self/exe", args...)
	once.Env = []string{"PATH=" + os.Getenv("PATH"), "XDG_CONFIG_HOME=" + filepath.Dir(u.userFolder())}
	once.Stdout, once.Stderr = sh.err, sh.err
	return once.Run()
}

// join gets and stores the unit's certificate.
func (u viewerUnit) join(ctx context.Context, sh *shell, token identity.Token, name string) error {
	folder := u.userFolder()
	if err := errors.Join(os.MkdirAll(folder, 0o700), identity.In(folder).CheckReplace()); err != nil {
		return err
	}
	ctx, cancel := sh.connect.Call(ctx)
	defer cancel()
	joined, err := client.Join(ctx, sh.joinConfig(""), token, name)
	nameInUse := slices.Contains([]string{reasons.RendererExists, reasons.VerifierExists, reasons.HostIsTrusted}, client.Reason(err))
	if nameInUse && hasHostCertificate(identity.In(folder), token.Cluster, name) {
		sh.printLine("This host keeps its certificate. The token was not used.")
		return nil
	}
	if err == nil {
		err = joined.Store(folder)
	}
	if err != nil {
		return fmt.Errorf("join: %w", err)
	}
	config, own := filepath.Join(folder, "config.yaml"), identity.In("")
	if err := os.Remove(config); err != nil && !errors.Is(err, fs.ErrNotExist) { // it may be for another cluster
		return err
	}
	return connect.SaveContext(config, &filev1.Context{Name: joined.GetCluster(), Members: joined.GetMembers(), Ca: own.CA, Cert: own.Cert, Key: own.Key})
}

// open connects with the unit's certificate to the members of a token.
func (u viewerUnit) open(sh *shell, token identity.Token) (*connect.Link, error) {
	flags := connect.Flags{Members: sh.connect.Members, Files: identity.In(u.userFolder()), Timeout: connect.DefaultTimeout}
	if len(flags.Members) == 0 {
		flags.Members = token.Members
	}
	return flags.Open()
}

// untrusted returns the error for a host that has kept the certificate of a viewer. forget frees its name.
func (u viewerUnit) untrusted(forget string) error {
	return fmt.Errorf("this host still has the certificate of a viewer, since its name is in use\n"+
		"  fix: stop the unit %s, run `%s` as an operator, and repeat this command", u.name(), forget)
}

// hasHostCertificate reports whether the files have the certificate that a viewer's token gives to a name.
func hasHostCertificate(files identity.Files, cluster, name string) bool {
	leaf, err := files.Leaf()
	if err != nil || time.Now().After(leaf.NotAfter) {
		return false
	}
	who, err := identity.FromCertificate(leaf)
	return err == nil && who == identity.Identity{Cluster: cluster, Role: identity.Viewer, Name: identity.HostPrefix + name}
}
