package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/terminal"
	"roster/server/raftnode"
	"roster/server/trust/authority"
)

func newMemberRestore(sh *shell) *cobra.Command {
	var place memberFlags
	var from, recovery string
	var keepUsers bool
	cmd := &cobra.Command{
		Use:   "restore --from FILE --name NAME",
		Short: "Restore the cluster from a snapshot",
		Long: `Restore the cluster from a snapshot, which is a backup that "roster member snapshot save"
wrote. Use this command only if all members are lost. If one is left, "roster member recover"
loses less data.

1. Run this command on the host of the first new member. It creates the member's data folder.
   If the cluster has its own certificate authority, give --recovery-file. Without that file,
   all agents and users need new certificates.
2. Start the member with "roster server".
3. Add more members with "roster join". The cluster refuses its old members and all old join
   tokens.
4. Give each user a new certificate. The restore revokes the old ones, since the snapshot lacks
   later revocations. Agents, and the hosts of balancers and verifiers, keep theirs.
5. Run "roster status". If it names a node that has newer orders than the members, run
   "roster node adopt" for it.

The nodes' services continue to run. When the agents have reported, Roster moves services to
match the restored topology. It starts new services before it stops old ones. For more, see
docs/operate/members.md.`,
		Example: `  roster member restore --data /var/lib/roster/member --from roster.snapshot \
    --recovery-file mail.recovery --name m1 --address m1.example.net:7401 \
    --raft-address m1.example.net:7400`,
	}
	place.addTo(cmd)
	cmd.Flags().StringVar(&from, "from", "", "`file` with the snapshot")
	must(cmd.MarkFlagFilename("from"))
	cmd.Flags().StringVar(&recovery, "recovery-file", "", "recovery `file` of the certificate authority, which \"roster ca export\" wrote")
	must(cmd.MarkFlagFilename("recovery-file"))
	cmd.Flags().BoolVar(&keepUsers, "allow-revoked-users", false, "keep the certificates of users valid, also those that you revoked after the snapshot")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		named := error(nil)
		if from == "" {
			named = exit.Usagef("the snapshot is missing: name its file with --from")
		}
		// The variables ROSTER_CERT and so on name an operator's certificate, not the member's.
		external := cmd.Flags().Changed("cert")
		if external && recovery != "" {
			named = errors.Join(named, exit.Usagef("--recovery-file and --cert are both given: leave out --ca, --cert and --key if the cluster has its own certificate authority"))
		}
		if err := errors.Join(named, place.validate(), sh.connect.Validate()); err != nil {
			return err
		}
		restored, err := raftnode.OpenRestore(place.dir, from, raftnode.RestoreOptions{
			MemberName: place.name, RaftAddress: place.raftAddress, Address: place.address, Version: buildVersion(),
		})
		if err != nil {
			return err
		}
		certificates, own := raftnode.Certificates{External: external}, restored.Authorities != nil && !external
		// One script may restore all kinds of clusters. A recovery file that exists, though,
		// shows that the snapshot is the wrong one.
		if _, err := os.Lstat(recovery); own || err == nil {
			first, err := sh.restoredAuthority(cmd.Context(), restored.Restored, recovery)
			if err != nil {
				return fmt.Errorf("restore: %w\n  nothing was changed", err)
			}
			certificates = place.certificatesFrom(first)
		}
		newAuthority := own && recovery == "" // it knows no old certificate
		certificates.RevokeUsers = !keepUsers && !newAuthority
		if err := restored.Write(certificates); err != nil {
			return err
		}
		if err := keepOwner(place.dir); err != nil {
			return fmt.Errorf("%w\n  fix: move %s away and run this again", err, place.dir)
		}
		sh.printRestored(restored.Restored, own, newAuthority, keepUsers)
		sh.noteLoopback(place.address, place.raftAddress)
		if err := sh.printData(memberFolder(place.dir, restored.Identity)); err != nil {
			return err
		}
		if !own {
			sh.printNextSteps(place.dir, restored.Identity)
			return nil
		}
		return sh.printOwnSteps(place.dir, restored.Identity, place.local())
	}
	return cmd
}

func (sh *shell) printRestored(restored *raftnode.Restored, own, newAuthority, keepUsers bool) {
	sh.printLine("Cluster %s (%s) is restored with one member, %s (%s).\n", restored.ClusterName, restored.ClusterID, restored.Name, restored.ID)
	sh.printLine("  state       index %d, %s; what came later is lost", restored.Index, timeText(restored.Saved))
	sh.printLine("  nodes       %d", restored.Nodes)
	sh.printLine("  forgotten   %s", memberList(restored.Forgotten))
	if newAuthority {
		sh.printLine("\nThe certificate authority is new: every agent joins again with a token, and every user needs a new certificate.")
		return
	}
	sh.printOldRights(own, keepUsers, "the snapshot")
}

// newUserCertificates says how users get a certificate after a restore or a recovery.
func newUserCertificates(own bool) string {
	if own {
		return "issue new ones with `roster user create`"
	}
	return "in five minutes, issue new ones with your authority"
}

// printOldRights says which certificates a restore or a recovery ends, and what it cannot
// know of the time after the last entry that it has.
func (sh *shell) printOldRights(own, keepUsers bool, last string) {
	unknown := "certificates"
	if !keepUsers {
		sh.printLine("  users       their certificates are revoked; %s", newUserCertificates(own))
		unknown = "certificates of hosts"
	}
	if own {
		sh.printLine("  ended       all join tokens, and the certificates of the forgotten members")
	} else {
		sh.printLine("  members     certificates of the forgotten members can join again; for a host that is lost, run `roster certs revoke member/NAME`")
	}
	sh.printLine("  not known   %s that were created or revoked after %s: all of them are accepted", unknown, last)
	sh.printLine("              fix: compare `roster certs revocations` with your records, and repeat `roster certs revoke`\n")
}

// restoredAuthority returns the authority of a restored cluster: the old one if there is a
// recovery file, and otherwise a new one. It writes nothing.
func (sh *shell) restoredAuthority(ctx context.Context, restored *raftnode.Restored, recovery string) (*authority.First, error) {
	if recovery == "" {
		return authority.NewFirst(restored.ClusterName, restored.Authorities.GetValidity().AsDuration())
	}
	if restored.Authorities == nil {
		return nil, errors.New("the cluster in the snapshot has no certificate authority of its own\n  fix: leave out --recovery-file, or name another snapshot")
	}
	_, content, err := readInput(sh.in, recovery)
	if err != nil {
		return nil, fmt.Errorf("read the recovery file: %w", err)
	}
	if err := authority.CheckRecoveryFile(content, restored.ClusterName); err != nil {
		return nil, fmt.Errorf("recovery file %s: %w", recovery, err)
	}
	passphrase, err := terminal.AskPassphrase(ctx, sh.in, sh.err, false)
	if err != nil {
		return nil, err
	}
	first, err := authority.OpenRecoveryFile(restored.Authorities, content, passphrase, restored.ClusterName)
	if err != nil {
		return nil, fmt.Errorf("recovery file %s: %w", recovery, err)
	}
	return first, nil
}
