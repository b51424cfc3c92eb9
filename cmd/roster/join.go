package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"roster/client/identity"
	"roster/fsm"
	"roster/proto/atomicfile"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
)

func newJoin(sh *shell) *cobra.Command {
	var place memberFlags
	var node memberAgent
	cmd := &cobra.Command{
		Use:   "join [TOKEN]",
		Short: "Add a member to a cluster",
		Long: `Add a member to a cluster. To add a mail host, use "roster agent join" instead.

1. Create TOKEN with "roster token create member".
2. Run this command on the host of the new member. It creates the member's data folder.
3. Start the member with "roster server". Or add --start in step 2.

The new member first copies the cluster's data. Then it gets a vote, which means that it counts
for the quorum. With --start, the command waits for the vote, for at most 2 minutes or
--timeout. If the command is interrupted, run it again with the same data folder.

` + tokenHelp + `

` + addressHelp + `

` + agentHelp + `

If the other members serve HTTP or DNS, the new member serves the same at its own address.

If the cluster uses an external certificate authority, give --member, --ca, --cert and --key
instead of a token.

With --replace, the new member replaces an old one, which may be down. Give the new member
another name and other addresses. Roster removes the old member when the new one has a vote,
but only if the members then still have a quorum.`,
		Example: `  roster join - --start --agent
  roster join - --name m2 --address m2.example.net
  roster join --member m1.example.net:7401 --name m2 \
    --ca ca.pem --cert member-m2.pem --key member-m2-key.pem`,
		Args: arguments(0, 1),
	}
	place.addOptionalTo(cmd)
	cmd.Flags().BoolVar(&place.start, "start", false, "enable and start the member's unit, and wait until the member has a vote")
	cmd.Flags().StringVar(&place.replace, "replace", "", "replace this `member`, given by its name or id")
	must(cmd.RegisterFlagCompletionFunc("replace", sh.complete(memberNames)))
	node.addTo(cmd, sh)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx := cmd.Context()
		if err := cmp.Or(node.check(place), place.checkUnit(ctx, sh), checkKeyIsPrivate(sh.connect.Files)); err != nil {
			return err
		}
		token, err := memberToken(ctx, sh, args)
		if err != nil {
			return fmt.Errorf("join: %w", err)
		}
		peers, err := sh.connect.FirstMembers()
		if err != nil {
			return err
		}
		if err := place.fillFromHost(ctx, peers, allOnLoopback(peers)); err != nil {
			return err
		}
		if err := cmp.Or(place.validate(), place.checkPorts()); err != nil {
			return err
		}
		var cluster string
		if token != nil {
			cluster = token.Cluster
		}
		joined, err := node.around(ctx, cluster, func() (raftnode.Identity, error) { return joinAndStart(ctx, sh, place, token) })
		if err != nil {
			return err
		}
		if place.start && !node.wanted {
			sh.printNext("Next, run the `roster agent join` line of `roster init` on each new mail host. An admin gets a new one with:",
				fmt.Sprint("roster token create agent --uses ", firstAgentUses))
		}
		return sh.printData(memberFolder(place.dir, joined))
	}
	return cmd
}

// joinAndStart lets the member join, and starts it or says how. token is nil with an external authority.
func joinAndStart(ctx context.Context, sh *shell, place memberFlags, token *identity.Token) (joined raftnode.Identity, err error) {
	if token != nil {
		err = useMemberToken(ctx, sh, place, *token)
	}
	if err == nil {
		joined, err = join(ctx, sh, place)
	}
	if err == nil {
		err = keepOwner(place.dir)
	}
	if err != nil {
		return joined, fmt.Errorf("join: %w", err)
	}
	sh.printLine("Member %s (%s) joins cluster %s (%s), at %s.\n", joined.Name, joined.ID, joined.ClusterName, joined.ClusterID, joined.Address)
	if joined.Replaces != "" {
		sh.printLine("It replaces member %s, which is removed once this one has a vote.", cmp.Or(place.replace, joined.Replaces))
	}
	sh.noteLoopback(place.address, place.raftAddress)
	if place.start {
		return joined, startJoined(ctx, sh, joined)
	}
	sh.printLine("Start it:  %s", startCommand(place.dir, serverFlags(sh.connect.Files, joined.Name)))
	return joined, nil
}

// join can be interrupted at any step and run again. It writes the member's id
// to disk before the cluster gets it, and the cluster adds the member before
// the data folder is complete. So two folders never have the same id, and the
// cluster never keeps a member that nobody can start.
func join(ctx context.Context, sh *shell, place memberFlags) (raftnode.Identity, error) {
	identity, err := checkJoinFolder(place)
	if err != nil {
		return identity, err
	}
	if identity.ID != "" {
		// The folder is complete. But the cluster may have removed the member,
		// or may not have added it yet.
		sh.connect.ClusterID = identity.ClusterID
		if err := checkEpoch(ctx, sh, identity, place.dir); err != nil {
			return identity, err
		}
		_, err := requestJoin(ctx, sh, identity)
		return identity, err
	}
	if err := checkJoinCertificate(sh.connect.Files, place.name); err != nil {
		return identity, err
	}
	replaces, err := replacedMemberID(ctx, sh, place, place.replace)
	if err != nil {
		return identity, err
	}
	id, err := loadOrCreateID(place.dir)
	if err != nil {
		return identity, err
	}
	identity = raftnode.Identity{ID: id, Name: place.name, RaftAddress: place.raftAddress, Address: place.address, Replaces: replaces}
	response, err := requestJoin(ctx, sh, identity)
	if err != nil {
		return identity, err
	}
	if err := inheritPorts(sh, place.dir, identity, response.GetMembers()); err != nil {
		return identity, err
	}
	cluster := response.GetCluster()
	identity.ClusterID, identity.ClusterName = cluster.GetId(), cluster.GetName()
	identity.Epoch = cluster.GetEpoch()
	identity.Certificates = !sh.connect.Files.IsZero()
	identity.Profile, identity.RoundTripMS = cluster.GetProfile(), cluster.GetRoundTripMs()
	if err := raftnode.PrepareJoin(place.dir, identity); err != nil {
		return identity, err
	}
	// The file is not needed any more. If the removal fails, that does no harm.
	_ = os.Remove(filepath.Join(place.dir, pendingIDFile))
	return identity, nil
}

// checkJoinFolder returns an error if the member cannot join with its data folder. If the
// folder is complete, it returns the member in it. It changes nothing.
func checkJoinFolder(place memberFlags) (raftnode.Identity, error) {
	identity, err := raftnode.Load(place.dir)
	switch {
	case errors.Is(err, raftnode.ErrNoMember):
		return raftnode.Identity{}, raftnode.CheckUnused(place.dir)
	case err != nil:
		return identity, err
	case identity.Removed:
		return identity, raftnode.Removed(identity, place.dir)
	}
	return identity, errors.Join(checkSameMember(identity, place), checkReplaceFlag(identity, place.replace))
}

// requestJoin asks the cluster to add the member. It may be called again for the
// same member.
func requestJoin(ctx context.Context, sh *shell, identity raftnode.Identity) (*v1.JoinMemberResponse, error) {
	link, err := sh.connect.Open()
	if err != nil {
		return nil, err
	}
	defer link.Close()
	response, err := call(ctx, sh, v1.NewClusterServiceClient(link).JoinMember, &v1.JoinMemberRequest{
		RequestId: link.RequestID(),
		Member:    joiningRecord(identity),
	})
	if err == nil && (response.GetCluster().GetId() == "" || response.GetCluster().GetName() == "") {
		err = errors.New("the answer does not say which cluster it is")
	}
	return response, err
}

// joiningRecord returns the record with which a member joins.
func joiningRecord(identity raftnode.Identity) *v1.Member {
	return &v1.Member{
		Id: identity.ID, Name: identity.Name, RaftAddress: identity.RaftAddress, Address: identity.Address,
		MaxSchema: fsm.Schema, Version: buildVersion(),
	}
}

// checkSameMember returns an error if a data folder belongs to a member with another
// name or address.
func checkSameMember(identity raftnode.Identity, place memberFlags) error {
	if identity.Name == place.name && identity.Address == place.address && identity.RaftAddress == place.raftAddress {
		return nil
	}
	return fmt.Errorf("%s: %w: it holds member %s of cluster %s at %s (raft %s)\n  fix: name another folder with --data, or run it with these values",
		place.dir, raftnode.ErrDirNotEmpty, identity.Name, identity.ClusterName, identity.Address, identity.RaftAddress)
}

// checkEpoch returns an error if a data folder is from an earlier epoch of the
// cluster. It runs before the member joins, because the other members would
// refuse its connections.
func checkEpoch(ctx context.Context, sh *shell, identity raftnode.Identity, dir string) error {
	s, err := connectForStatus(ctx, sh)
	if err != nil {
		return err
	}
	now := s.GetEpoch()
	if identity.Epoch == 0 || now == 0 || identity.Epoch == now {
		return nil
	}
	return fmt.Errorf("%w: %s was made before cluster %s was recovered or restored\n  fix: move %s away and run this again",
		raftnode.ErrSuperseded, dir, identity.ClusterName, dir)
}

// connectForStatus reads the status on a new connection, since a join changes the
// certificate between its steps.
func connectForStatus(ctx context.Context, sh *shell) (*v1.Status, error) {
	link, err := sh.connect.Open()
	if err != nil {
		return nil, err
	}
	defer link.Close()
	return sh.status(ctx, link, false)
}

// pendingIDFile is the file with the id of a member that has begun to join.
const pendingIDFile = "joining"

// pendingID returns the id of a member that has begun to join, or "".
func pendingID(dir string) (string, error) {
	_, content, err := readInput(nil, filepath.Join(dir, pendingIDFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("read the id of the member: %w", err)
	}
	return strings.TrimSpace(string(content)), nil
}

// loadOrCreateID returns the id in the folder. If there is none, it creates one and
// writes it to disk first.
func loadOrCreateID(dir string) (string, error) {
	if id, err := pendingID(dir); id != "" || err != nil {
		return id, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", fmt.Errorf("make data folder: %w", err)
	}
	id := raftnode.NewMemberID()
	if err := atomicfile.Write(filepath.Join(dir, pendingIDFile), []byte(id+"\n"), 0o600); err != nil {
		return "", fmt.Errorf("keep the id of the member: %w", err)
	}
	return id, nil
}
