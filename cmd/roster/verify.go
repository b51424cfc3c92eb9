package main

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"roster/client"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/terminal"
	"roster/cmd/internal/view"
	"roster/internal/verify"
	v1 "roster/proto/roster/v1"
)

// verifier has the flags of `verify`.
type verifier struct {
	sh                                  *shell
	users, logins, passwordFiles, ports []string
	caFile, name                        string
	watch                               bool
	interval                            time.Duration
	// config is complete after validate. Without --user, validate keeps the accounts that it has.
	config verify.Config
}

func newVerify(sh *shell) *cobra.Command {
	_, cmd := newVerifier(sh)
	cmd.AddCommand(newVerifyEnable(sh), newVerifyList(sh), newVerifyForget(sh))
	return cmd
}

// newVerifier returns a verifier, and the command that sets its flags.
func newVerifier(sh *shell) (*verifier, *cobra.Command) {
	v := &verifier{sh: sh, config: verify.Config{Limit: sh.connect.Call}}
	cmd := &cobra.Command{
		Use:   "verify --user ADDRESS --password-file FILE",
		Short: "Send and read a test message through each node",
		Long: `Test mail through each node that gets clients, as a mail client would. The command logs in to
the test account of --user, and does these tests:

- It sends a message.
- It reads a message.
- It waits for a new message with IMAP IDLE.
- It writes a file by WebDAV.
- It logs in by ActiveSync, and opens the inbox by EWS.

Afterwards, it deletes what it has written. It sends the password only to mail servers whose
certificate it can verify.

With --watch, the command repeats the tests, and reports each result to the members. For a
cluster of "roster dev", the command needs no flags. For more, see docs/operate/verify.md.

The exit codes are those of monitoring plugins:

    0  OK        everything passed
    1  WARNING   nothing failed, but something was not tried
    2  CRITICAL  something failed
    3  UNKNOWN   nothing was tried: a wrong password or flag, or no node or member answered`,
		Example: `  roster verify --user probe@example.org --password-file probe.password --via mail.example.org
  roster verify --user nfs-1=p1@example.org --user nfs-2=p2@example.org --password-file password
  roster verify --user probe@example.org --password-file probe.password --watch --name office`,
		RunE: func(cmd *cobra.Command, args []string) error {
			v.useDevAccount(sh.usesDev)
			if err := v.validate(); err != nil {
				return exit.Usage(err)
			}
			if v.watch {
				return v.keepVerifying(cmd.Context())
			}
			return sh.withLink(v.once)(cmd, args)
		},
		SuggestionsMinimumDistance: 2,
	}
	f := cmd.Flags()
	f.StringArrayVar(&v.users, "user", nil, "mail `address` of the test account; with several stores, give one account for each, as STORE=ADDRESS")
	f.StringArrayVar(&v.passwordFiles, "password-file", nil, "`file` with the password; give one file for all accounts, or repeat the flag for each account")
	f.StringArrayVar(&v.logins, "login", nil, "`name` with which each account logs in (default: its address)")
	f.StringSliceVar(&v.config.Plan.Via, "via", nil, "also test this public `name` or IP address; repeat the flag for more")
	f.StringSliceVar(&v.ports, "via-port", nil, "with --via: the public port of a service, as `NAME=PORT`, such as imap-tls=993; port 0 skips that test")
	f.StringSliceVar(&v.config.Plan.TLSNames, "tls-name", nil, "`name` for which the nodes' certificates must be valid; repeat the flag to allow more")
	f.StringVar(&v.caFile, "tls-ca", "", "`file` with additional CA certificates, to verify the mail servers")
	f.BoolVar(&v.config.Trust.Unverified, "allow-unverified", false, "send the password even if a server's certificate cannot be verified, or the server has no TLS")
	f.StringVar(&v.config.Folder, "webdav-path", "", "`path` of the WebDAV folder for the test file (default: ask the server)")
	f.DurationVar(&v.config.Wait, "patience", verify.DefaultWait, "wait at most this `duration` for an answer or a message")
	f.BoolVar(&v.watch, "watch", false, "repeat the test, and report each result to the members")
	f.StringVar(&v.name, "name", "", "with --watch, report under this `name`")
	f.DurationVar(&v.interval, "interval", verify.DefaultInterval, "with --watch, wait for this `duration` before the tests are repeated")
	addStaleFlag(cmd, &v.config.Stale)
	exitAsPlugin(cmd)
	return v, cmd
}

// exitAsPlugin gives all errors of the command the exit code UNKNOWN. Its subcommands keep the usual codes.
func exitAsPlugin(own *cobra.Command) {
	unknown := func(cmd *cobra.Command, err error) error {
		if cmd != own || exit.Sentence(err) == "" {
			return err
		}
		return exit.With(checkUnknown, err)
	}
	run := own.RunE
	own.RunE = func(cmd *cobra.Command, args []string) error { return unknown(cmd, run(cmd, args)) }
	own.Args = func(cmd *cobra.Command, args []string) error { return unknown(cmd, checkSubcommand(cmd, args)) }
	own.PersistentPreRunE = func(cmd *cobra.Command, args []string) error {
		return unknown(cmd, cmd.Root().PersistentPreRunE(cmd, args))
	}
	own.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		if own.HasParent() {
			err = own.Parent().FlagErrorFunc()(cmd, err)
		}
		return unknown(cmd, err)
	})
}

// once makes one round, and prints it.
func (v *verifier) once(ctx context.Context, link *connect.Link, _ []string) error {
	v.config.Progress = v.sh.progressLine()
	round, err := verify.New(v.config).Round(ctx, link)
	if client.Reason(err) == client.NoLeader {
		err = exit.Reworded(err, fmt.Errorf("%s\n  fix: add --stale to test the nodes that a member knew last", exit.Sentence(err)), nil)
	}
	v.config.Progress("")
	if err != nil {
		if v.sh.format == view.AsTable && !terminal.Is(v.sh.out) {
			fmt.Fprintln(v.sh.out, "UNKNOWN · mail was not tested") // monitoring systems show only the output
		}
		return cmp.Or(v.sh.printData(&v1.VerifyRound{Failure: exit.Sentence(err)}), err)
	}
	if err := v.sh.printPlain(round, func(look view.Look) string { return view.Round(look, round) }); err != nil {
		return err
	}
	if state := verify.Summarize(round).State; state != verify.OK {
		return exit.Quiet(int(state))
	}
	return nil
}

// progressLine returns a function that replaces one line on a terminal. "" removes the line.
func (sh *shell) progressLine() func(doing string) {
	if !terminal.Is(sh.err) {
		return func(string) {}
	}
	var mu sync.Mutex
	return func(doing string) {
		mu.Lock()
		defer mu.Unlock()
		const clearLine = "\r\x1b[K"
		fmt.Fprint(sh.err, clearLine+doing)
	}
}
