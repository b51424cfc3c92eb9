package main

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"roster/client/identity"
	"roster/cmd/internal/exit"
	"roster/fsm"
	"roster/internal/slice"
	"roster/proto/hostport"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
	"roster/server/trust/authority"
)

func newMemberRecover(sh *shell) *cobra.Command {
	var dir string
	var options raftnode.RecoverOptions
	var write writeFlags
	cmd := &cobra.Command{
		Use:   "recover --data FOLDER",
		Short: "Continue with one member after the quorum was lost permanently",
		Long: `Continue with one member after the quorum was lost permanently. If you can still start more
than half of the members, start them instead.

The cluster forgets all other members. It also loses the changes that had not reached the
remaining member. To lose as little as possible, keep the member with the newest data:

1. Stop all members that still run.
2. On the host of each member that you still have, run this command, and answer "no". Note the
   two numbers that it shows: the term and the index.
3. Choose the member with the highest term. If terms are equal, choose the highest index.
4. On that member's host, run the command again, and answer "yes". Then start the member.
5. On all other hosts, move the member's data folder away, and run "roster join".
6. Give each user a new certificate. The recovery revokes the old ones, since the member may
   have missed a revocation.

Also use these steps if all members have new addresses, because the members then cannot find
each other. In step 4, give the member's new --address and --raft-address.`,
		Example: `  roster member recover --data /var/lib/roster/member
  roster member recover --data /var/lib/roster/member \
    --address 10.1.0.1:7401 --raft-address 10.1.0.1:7400`,
	}
	cmd.Flags().StringVar(&dir, "data", "", "data `folder` of the member")
	must(cmd.MarkFlagDirname("data"))
	cmd.Flags().StringVar(&options.At.API, "address", "", "new `host:port` at which agents and clients reach the member (default: as before)")
	cmd.Flags().StringVar(&options.At.Raft, "raft-address", "", "new `host:port` at which other members reach the member (default: as before)")
	cmd.Flags().BoolVar(&options.KeepUsers, "allow-revoked-users", false, "keep the certificates of users valid, also those whose revocation this member has missed")
	write.addYesTo(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		if dir == "" {
			return exit.Usagef("the data folder is missing: name it with --data")
		}
		recovery, err := raftnode.OpenRecovery(dir)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, recovery.Close(), keepOwner(dir)) }()
		survivor := recovery.Survivor()
		sh.printSurvivor(survivor)
		question := fmt.Sprintf("Are all other members lost permanently, and should member %s continue alone?", survivor.Name)
		if err := write.confirm(cmd.Context(), sh, question, "--yes recovers it without asking"); err != nil {
			return err
		}
		recovered, err := recovery.Recover(time.Now(), options)
		if err != nil {
			return err
		}
		sh.printLine("\nMember %s is the only one of cluster %s now.\n", recovered.Name, recovered.ClusterName)
		own := identity.In(dir).Exist() && recovery.State().Authorities() != nil
		if recovered.Certificates {
			sh.printOldRights(own, options.KeepUsers, "this member's last entry")
		}
		sh.noteLoopback(recovered.Address, recovered.RaftAddress)
		sh.printNextSteps(dir, recovered)
		if own && !options.KeepUsers {
			if err := sh.replaceAdmin(dir, recovered, recovery.State()); err != nil {
				return fmt.Errorf("the member is recovered, but has no new admin: %w\n  fix: start it, and create one as docs/operate/security.md says", err)
			}
		}
		return sh.printData(memberFolder(dir, recovered))
	}
	return cmd
}

// replaceAdmin gives the user a new certificate as an admin, since the recovery has revoked all older ones.
func (sh *shell) replaceAdmin(dir string, recovered raftnode.Identity, state *fsm.State) error {
	folder, err := filepath.Abs(authority.AdminFolder(dir))
	if err != nil {
		return err
	}
	if err := cmp.Or(authority.WriteAdmins(dir, recovered.Name, state), keepOwner(dir)); err != nil {
		return err
	}
	sh.becomeAdmin(recovered, identity.In(folder), hostport.IsLoopback(recovered.Address))
	return nil
}

// printSurvivor prints the state of a member, and what a recovery would lose.
func (sh *shell) printSurvivor(s raftnode.Survivor) {
	sh.printLine("Member %s (%s) of cluster %s has:", s.Name, s.ID, s.ClusterName)
	sh.printLine("  last entry  index %d of term %d, %s", s.LastIndex, s.LastTerm, timeText(s.Time))
	if open := s.LastIndex - s.Committed; open == 0 {
		sh.printLine("  committed   all of it")
	} else {
		sh.printLine("  committed   up to index %d for certain; of the %d after it some may never have been acknowledged: they count as done from now on", s.Committed, open)
	}
	sh.printLine("  lost        whatever others acknowledged after index %d", s.LastIndex)
	if !s.Voter {
		sh.printLine("  vote        none yet, so it may lack data; if another member has a vote, recover that one")
	}
	sh.printLine("  nodes       %d", s.Nodes)
	sh.printLine("  forgotten   %s", memberList(s.Others))
}

// printNextSteps prints the next steps after a restore or a recovery.
func (sh *shell) printNextSteps(dir string, made raftnode.Identity) {
	start, join := serverFlags(sh.connect.Files, made.Name), "--member "+made.Address
	switch {
	case identity.In(dir).Exist():
		start, join = "", "-" // the cluster has its own authority
	case start == "" && made.Certificates:
		start = fmt.Sprintf(" --ca ca.pem --cert member-%s.pem --key member-%[1]s-key.pem", made.Name)
	}
	sh.printLine("Start it:       %s", startCommand(dir, start))
	sh.printLine("Every other:    stop it and move its data folder away, before it is started again; then")
	sh.printLine("                roster join %s --data DIR --name NAME --address HOST:PORT --raft-address HOST:PORT", join)
	if join == "-" {
		sh.printLine("                It asks for a token from `roster token create member`.")
	}
	sh.printLine("Agents connect by themselves if they know this member's address, %s.", made.Address)
}

// memberList returns a list of members as one line.
func memberList(members []*v1.Member) string {
	names := slice.Map(members, func(m *v1.Member) string { return memberLabel(m) + " at " + m.GetAddress() })
	return cmp.Or(strings.Join(names, ", "), "none")
}

// timeText returns a time as text.
func timeText(t time.Time) string { return cmp.Or(reasons.Time(t), "no time known") }
