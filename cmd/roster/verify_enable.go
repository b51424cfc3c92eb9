package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"roster/client/identity"
	"roster/cmd/internal/announce"
	"roster/cmd/internal/exit"
	"roster/fsm"
)

func newVerifyEnable(sh *shell) *cobra.Command {
	return &cobra.Command{
		Use:   "enable [TOKEN] -- FLAGS",
		Short: "Test mail from this host, now and after each boot",
		Long: `Run "roster verify --watch" on this host, now and after each boot. First create TOKEN with
"roster token create verifier".

` + tokenHelp + `

The command does these steps:

1. It gets a certificate with which this host can connect to the members.
2. It tests mail once.
3. It starts the systemd unit roster-verify, which repeats the test.

FLAGS are flags of "roster verify". The default of --name is the host's name. The command saves
the flags in ` + verifyUnit.envFile() + `. To change them later, run the command again without a
token.

Without --password-file, the command asks for the account's password, or reads it from
` + verifyPasswordVariable + `. It saves the password in ` + verifyPasswordFile + `.`,
		Example: "  roster verify enable - -- --user probe@example.org --via mail.example.org",
		Args:    cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			tokens := cmd.ArgsLenAtDash()
			if tokens != 0 && tokens != 1 {
				return exit.Usagef("the flags of `roster verify` follow after --\n  fix: roster verify enable - -- --user ADDRESS --password-file FILE")
			}
			var made newFiles
			defer func() {
				if err != nil {
					made.remove() // the password may be wrong
				}
			}()
			given, err := withPasswordFile(cmd.Context(), sh, args[tokens:], &made)
			if err != nil {
				return err
			}
			flags, err := readVerifierFlags(sh, given)
			if err != nil {
				return err
			}
			if err := verifyUnit.checkHost(cmd.Context(), "roster verify --watch"); err != nil {
				return err
			}
			if err := joinVerifier(cmd.Context(), sh, args[:tokens], flags.name); err != nil {
				return err
			}
			return startVerifier(cmd.Context(), sh, flags)
		},
	}
}

// verifierFlags has the flags of the unit: those that one round takes too, and those of the watch.
type verifierFlags struct {
	name         string
	round, watch []string
}

func readVerifierFlags(sh *shell, given []string) (verifierFlags, error) {
	v, cmd := newVerifier(sh)
	v.name = shortHostName()
	var round []string
	err := cmd.Flags().ParseAll(given, func(flag *pflag.Flag, value string) (err error) {
		switch flag.Name {
		case "watch", "name", "interval":
			return cmd.Flags().Set(flag.Name, value)
		case "password-file", "tls-ca":
			if value, err = lastingPath(value); err != nil {
				return fmt.Errorf("--%s: %w", flag.Name, err)
			}
		}
		round = append(round, "--"+flag.Name+"="+value)
		return cmd.Flags().Set(flag.Name, value)
	})
	if rest := cmd.Flags().Args(); err == nil && len(rest) > 0 {
		err = exit.Usagef("%q is not a flag", rest[0])
	}
	if err != nil {
		return verifierFlags{}, fmt.Errorf("%w\n  fix: `roster verify --help` lists the flags", err)
	}
	if err := verifyUnit.checkFlags(round); err != nil {
		return verifierFlags{}, fmt.Errorf("%w\n  fix: choose a name without quotes, \\ and $", err)
	}
	v.watch = true
	watch := []string{"--name=" + v.name, "--interval=" + v.interval.String()}
	return verifierFlags{name: v.name, round: round, watch: watch}, v.validate()
}

// lastingPath returns a path by which the unit finds a file.
func lastingPath(path string) (string, error) {
	file, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	if !file.Mode().IsRegular() {
		return "", fmt.Errorf("the unit needs a regular file, and %s is not one", path)
	}
	return filepath.Abs(path)
}

// joinVerifier gets the unit's certificate, and makes this host's address known. Without a token, the unit must have one.
func joinVerifier(ctx context.Context, sh *shell, tokens []string, name string) error {
	if len(tokens) == 0 {
		if _, err := identity.In(verifyUnit.userFolder()).Leaf(); err != nil {
			return fmt.Errorf("the unit has no certificate: %w\n  fix: run `roster token create verifier`, and give - before --, so that the command asks for the token", err)
		}
		return nil
	}
	token, err := sh.parseToken(ctx, tokens[0], identity.Verifier)
	if err != nil {
		return err
	}
	if err := verifyUnit.join(ctx, sh, token, name+fsm.VerifierSuffix); err != nil || token.Role != identity.Verifier {
		return err
	}
	link, err := verifyUnit.open(sh, token)
	if err != nil {
		return err
	}
	defer link.Close()
	result, err := announce.ThisHost().Announce(ctx, link)
	if err == nil && !result.Trusted {
		return verifyUnit.untrusted("roster verify forget " + name)
	}
	return err
}

// startVerifier makes one round, and then starts the unit. Flags that test nothing do not replace those in force.
func startVerifier(ctx context.Context, sh *shell, flags verifierFlags) error {
	err := verifyUnit.runOnce(ctx, sh, append([]string{"verify"}, flags.round...)...)
	ended, _ := errors.AsType[*exec.ExitError](err)
	hasResult := ended != nil && ended.Exited() && ended.ExitCode() < checkUnknown
	if err != nil && !hasResult {
		return errors.New("mail was not tested, so the unit stays as it was\n  fix: correct the error above, and repeat the command without the token")
	}
	if err := verifyUnit.saveFlags(slices.Concat(flags.watch, flags.round)); err != nil {
		return err
	}
	for _, order := range []string{"enable", "restart"} {
		if err := verifyUnit.systemctl(ctx, order); err != nil {
			return err
		}
	}
	sh.printLine("The unit roster-verify tests mail, now and after each boot. `roster status` shows its result.")
	return sh.printData(verifyUnit.files())
}
