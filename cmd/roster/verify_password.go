package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"roster/cmd/internal/terminal"
	"roster/proto/atomicfile"
)

const (
	// verifyPasswordVariable has the password of the test account, for scripts.
	verifyPasswordVariable = "ROSTER_VERIFY_PASSWORD"
	verifyPasswordFile     = "/etc/roster/verify/password"
)

// withPasswordFile adds --password-file to the flags of a verifier that has an account without one.
// It asks for the password, unless an earlier command has saved it.
func withPasswordFile(ctx context.Context, sh *shell, given []string, made *newFiles) ([]string, error) {
	v, cmd := newVerifier(sh)
	isValid := cmd.Flags().Parse(given) == nil // the caller reports a wrong flag
	if !isValid || len(v.users) == 0 || len(v.passwordFiles) > 0 {
		return given, nil
	}
	flags := slices.Concat(given, []string{"--password-file", verifyPasswordFile})
	if _, err := os.Lstat(verifyPasswordFile); err == nil {
		sh.printLine("Using the password in %s.", verifyPasswordFile)
		return flags, nil
	}
	password, err := terminal.AskSecret(ctx, sh.in, sh.err, "Password of "+v.users[0]+": ", verifyPasswordVariable)
	if errors.Is(err, terminal.ErrNoTerminal) {
		return nil, fmt.Errorf("%w, or give --password-file", err)
	}
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(verifyPasswordFile), 0o700); err != nil {
		return nil, err
	}
	made.files = append(made.files, verifyPasswordFile)
	return flags, atomicfile.Write(verifyPasswordFile, []byte(password+"\n"), 0o600)
}
