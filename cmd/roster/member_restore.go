package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"roster/cmd/internal/ask"
	"roster/proto/loopback"
	"roster/server/authority"
	"roster/server/raftnode"
)

func newMemberRestore(sh *shell) *cobra.Command {
	var place memberFlags
	var from, recovery string
	cmd := &cobra.Command{
		Use:   "restore --from FILE --name NAME",
		Short: "Restore the cluster from a snapshot",
		Long: `Restore the cluster from a snapshot that "roster member snapshot save" wrote. Use this
command only if all members are lost. If one is left, "roster member recover" loses less
data.

The command creates the data folder of the first member. To start the member, run
"roster server". To add more members, run "roster join" on their hosts. The cluster forgets
its old members, and refuses them if they come back.

The nodes' services continue to run. Each agent first reports what it runs. Then Roster
changes the services as the restored topology says. It starts new services before it stops
old ones. An agent that has newer assignments than the snapshot changes nothing until you run
"roster node adopt".

If the cluster has its own certificate authority, also give --recovery-file. Without it, the
cluster gets a new authority, and all agents and users need new certificates. Certificates
that were revoked after the snapshot are valid again: revoke them again.`,
		Example: `  roster member restore --data /var/lib/roster/member --from roster.snapshot \
    --recovery-file mail.recovery --name m1 --address m1.example.net:7401 \
    --raft-address m1.example.net:7400`,
	}
	place.addTo(cmd)
	cmd.Flags().StringVar(&from, "from", "", "`file` with the snapshot")
	must(cmd.MarkFlagFilename("from"))
	cmd.Flags().StringVar(&recovery, "recovery-file", "", "recovery `file` of the certificate authority, which \"roster ca export\" wrote")
	must(cmd.MarkFlagFilename("recovery-file"))
	cmd.RunE = func(*cobra.Command, []string) error {
		named := error(nil)
		if from == "" {
			named = errors.New("the snapshot is missing: name its file with --from")
		}
		// The variables ROSTER_CERT and so on name an operator's certificate, not the member's.
		external := cmd.Flags().Changed("cert")
		if external && recovery != "" {
			named = errors.Join(named, errors.New("--recovery-file and --cert are both given: leave out --ca, --cert and --key if the cluster has its own certificate authority"))
		}
		if err := errors.Join(named, place.validate(), sh.connect.Validate()); err != nil {
			return err
		}
		restored, err := raftnode.Restore(place.dir, from, raftnode.RestoreOptions{
			MemberName: place.name, RaftAddress: place.raftAddress, Address: place.address, Version: buildVersion(),
		})
		if err != nil {
			return err
		}
		sh.printLine("Cluster %s (%s) is restored with one member, %s (%s).\n", restored.ClusterName, restored.ClusterID, restored.Name, restored.ID)
		sh.printLine("  state       index %d, %s; what came later is lost", restored.Index, timeText(restored.Saved))
		sh.printLine("  revoked     certificates that were revoked later are accepted again; fix: repeat `roster certs revoke`, or use a new authority")
		sh.printLine("  nodes       %d", restored.Nodes)
		sh.printLine("  epoch       %d, was %d", restored.Epoch, restored.Before)
		sh.printLine("  forgotten   %s\n", memberList(restored.Forgotten))
		own := restored.Authorities != nil && !external
		if own {
			err = sh.restoreAuthority(place.dir, restored, recovery)
		}
		if err = errors.Join(err, keepOwner(place.dir)); err != nil {
			return fmt.Errorf("%w\n  fix: move %s away and run this again", err, place.dir)
		}
		if !own {
			sh.printNextSteps(place.dir, restored.Identity)
			return nil
		}
		return sh.printOwnSteps(place.dir, restored.Identity, loopback.Address(restored.Address) && loopback.Address(restored.RaftAddress))
	}
	return cmd
}

// restoreAuthority makes the certificates of a restored cluster: with its old authority if
// there is a recovery file, and otherwise with a new one.
func (sh *shell) restoreAuthority(dir string, restored *raftnode.Restored, recovery string) error {
	hosts := authority.Hosts(restored.Address, restored.RaftAddress)
	if recovery == "" {
		sh.printLine("The certificate authority is new: every agent joins again with a token, and every user needs a new certificate.")
		return authority.Create(dir, restored.ClusterName, restored.Name, restored.Authorities.GetValidity().AsDuration(), hosts...)
	}
	content, err := os.ReadFile(recovery)
	if err != nil {
		return fmt.Errorf("read the recovery file: %w", err)
	}
	passphrase, err := ask.Passphrase(sh.in, sh.err, false)
	if err != nil {
		return err
	}
	if err := authority.Recover(dir, restored.Authorities, content, passphrase, restored.ClusterName, restored.Name, hosts...); err != nil {
		return fmt.Errorf("recovery file %s: %w", recovery, err)
	}
	return nil
}
