package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"roster/client"
	"roster/client/identity"
	"roster/server/authority"
)

// useMemberToken gets the certificate of a new member and stores it in the member's data
// folder. After that, the member joins with it. If the folder has a certificate already,
// an earlier attempt has used the token, unless that certificate has ended or was revoked.
func useMemberToken(ctx context.Context, sh *shell, place memberFlags, text string) error {
	token, err := sh.parseToken(text, identity.Member)
	if err != nil {
		return err
	}
	if !sh.connect.Files.IsZero() {
		return fmt.Errorf("a join token and a certificate are both given: leave out --ca, --cert and --key, and unset ROSTER_CA, ROSTER_CERT and ROSTER_KEY")
	}
	if len(sh.connect.Members) == 0 {
		sh.connect.Members = token.Members
	}
	files := identity.In(place.dir)
	sh.connect.Files = files
	if who, err := files.Identity(); err != nil || who.Name != place.name || who.Cluster != token.Cluster || files.Expired() || revoked(ctx, sh) {
		joined, err := joinWith(ctx, sh, token, place.name, authority.Hosts(place.address, place.raftAddress)...)
		if err != nil {
			return err
		}
		if err := os.MkdirAll(place.dir, 0o700); err != nil {
			return fmt.Errorf("make data folder: %w", err)
		}
		if err := authority.WriteUnsealKey(place.dir, joined.GetUnsealKey()); err != nil {
			return err
		}
		if err := joined.Store(place.dir); err != nil {
			return err
		}
	}
	return nil
}

// parseToken reads a join token. "-" means that it is on the standard input: all users of a
// host can read the arguments of a program.
func (sh *shell) parseToken(argument string, role identity.Role) (identity.Token, error) {
	if argument == "-" {
		line, err := bufio.NewReader(sh.in).ReadString('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return identity.Token{}, fmt.Errorf("read the token: %w", err)
		}
		argument = line
	}
	return identity.ParseToken(argument, role)
}

// revoked reports whether the cluster refuses the certificate in use because it was revoked.
// The next step of the join reports all other errors.
func revoked(ctx context.Context, sh *shell) bool {
	_, err := connectForStatus(ctx, sh)
	return client.Reason(err) == "REVOKED"
}

func joinWith(ctx context.Context, sh *shell, token identity.Token, name string, hosts ...string) (*client.Joined, error) {
	ctx, cancel := sh.connect.Call(ctx)
	defer cancel()
	return client.Join(ctx, client.Config{Members: sh.connect.Members}, token, name, hosts...)
}
