package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"roster/client"
	"roster/client/identity"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/terminal"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
	"roster/server/trust/authority"
)

// memberToken reads the token of `roster join`, and selects its cluster. It returns nil if there is no argument.
func memberToken(ctx context.Context, sh *shell, args []string) (*identity.Token, error) {
	if len(args) == 0 {
		return nil, nil
	}
	token, err := sh.parseToken(ctx, args[0], identity.Member)
	if err != nil {
		return nil, err
	}
	if !sh.connect.Files.IsZero() {
		return nil, exit.Usagef("a join token and a certificate are both given: leave out --ca, --cert and --key, and unset ROSTER_CA, ROSTER_CERT and ROSTER_KEY")
	}
	if len(sh.connect.Members) == 0 {
		sh.connect.Members = token.Members
	}
	return &token, nil
}

// useMemberToken gets the certificate of a new member and stores it in the member's data
// folder. After that, the member joins with it. If the folder has a certificate already,
// an earlier attempt has used the token, unless the cluster no longer accepts that
// certificate. The use of a token cannot be undone, so all checks come first.
func useMemberToken(ctx context.Context, sh *shell, place memberFlags, token identity.Token) error {
	files := identity.In(place.dir)
	sh.connect.Files = files
	known, err := checkJoinFolder(place)
	if err != nil {
		return err
	}
	if hasCertificate(ctx, sh, token, place.name) {
		return nil
	}
	joining := &v1.JoiningMember{Epoch: known.Epoch}
	if known.ID == "" {
		known = raftnode.Identity{Name: place.name, Address: place.address, RaftAddress: place.raftAddress}
		joining.Replaces = place.replace
		known.ID, err = pendingID(place.dir)
	}
	joining.Record = joiningRecord(known)
	if err := errors.Join(err, files.CheckReplace()); err != nil {
		return err
	}
	ctx, cancel := sh.connect.Call(ctx)
	defer cancel()
	joined, err := client.JoinAsMember(ctx, sh.joinConfig(known.ClusterID), token, joining, authority.Hosts(place.address, place.raftAddress)...)
	if err != nil {
		return explainOtherCluster(err, place.dir, known.ClusterID)
	}
	if err := os.MkdirAll(place.dir, 0o700); err != nil {
		return fmt.Errorf("make data folder: %w", err)
	}
	if err := authority.WriteUnsealKey(place.dir, joined.GetUnsealKey()); err != nil {
		return err
	}
	return joined.Store(place.dir)
}

// hasCertificate reports whether the data folder has a certificate that makes the token
// unnecessary. After a rotation, a script may repeat its join with a token that does not know
// the new authority. The cluster then decides.
func hasCertificate(ctx context.Context, sh *shell, token identity.Token, name string) bool {
	files := sh.connect.Files
	who, err := files.Identity()
	if err != nil || who != (identity.Identity{Cluster: token.Cluster, Role: token.Role, Name: name}) || files.Expired() {
		return false
	}
	issuer := files.Issuer()
	if slices.ContainsFunc(token.Fingerprints, func(f []byte) bool { return bytes.Equal(f, issuer) }) {
		_, err := connectForStatus(ctx, sh)
		return client.Reason(err) != "REVOKED" // the next step of the join reports other errors
	}
	ctx, cancel := context.WithTimeout(ctx, acceptedWithin)
	defer cancel()
	_, err = connectForStatus(ctx, sh)
	return err == nil
}

// acceptedWithin is how long a join tries a certificate that is probably of an ended authority.
// The client repeats refused handshakes until its deadline.
const acceptedWithin = 3 * time.Second

// longestToken is the size limit of a token on the standard input, in bytes.
const longestToken = 64 << 10

// tokenVariable has the join token, for scripts and for commands that are pasted.
const tokenVariable = "ROSTER_TOKEN"

// tokenHelp is a paragraph for each command that takes a token.
const tokenHelp = `Give "-" as TOKEN, because all users of a host can read the arguments of a command. The command
then takes the token from ` + tokenVariable + ` or from standard input, or asks for it.`

// parseToken reads a join token. See tokenHelp for the argument "-".
func (sh *shell) parseToken(ctx context.Context, argument string, role identity.Role) (_ identity.Token, err error) {
	if argument == "-" {
		if argument, err = sh.readToken(ctx, role); err != nil {
			return identity.Token{}, err
		}
	}
	return identity.ParseToken(argument, role)
}

func (sh *shell) readToken(ctx context.Context, role identity.Role) (string, error) {
	text, err := terminal.AskSecret(ctx, sh.in, sh.err, "Paste the token: ", tokenVariable)
	if !errors.Is(err, terminal.ErrNoTerminal) {
		return text, errors.Join(err, os.Unsetenv(tokenVariable)) // a join may start other programs
	}
	text, err = bufio.NewReader(io.LimitReader(sh.in, longestToken+1)).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return "", fmt.Errorf("read the token: %w", err)
	}
	if len(text) > longestToken {
		return "", fmt.Errorf("%w: the first line of the input is longer than 64 KiB\n  fix: give only the output of `roster token create %s`", identity.ErrToken, role)
	}
	return text, nil
}

// joinConfig returns the connection for the use of a token. If the data folder belongs to
// a cluster, members of other clusters refuse the call before they use the token.
func (sh *shell) joinConfig(clusterID string) client.Config {
	return client.Config{Members: sh.connect.Members, ClusterID: cmp.Or(clusterID, sh.connect.ClusterID)}
}

// explainOtherCluster adds the fix if a join failed because of the data folder's cluster.
func explainOtherCluster(err error, dir, clusterID string) error {
	if clusterID == "" || client.Reason(err) != "WRONG_CLUSTER" {
		return err
	}
	return fmt.Errorf("%w\n  the data folder %s belongs to cluster %s; the token was not used\n  fix: name another folder, or move this one away", err, dir, clusterID)
}
