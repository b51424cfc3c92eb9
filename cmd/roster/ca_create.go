package main

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"roster/client/identity"
	"roster/cmd/internal/connect"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
	"roster/server/trust/authority"
)

func newCACreate(sh *shell) *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use:   "create [--data FOLDER]",
		Short: "Give a certificate authority to a cluster that has none",
		Long: `Give a certificate authority to a cluster that runs without certificates. Run this command on the
host of the member, while the member runs. The cluster must have only this member.

The command writes the authority, and certificates for the member and an admin, to the data
folder. From its next start on, the member accepts only callers with a certificate. So restart it,
and let each agent and balancer join with a token. Mail services keep running meanwhile.`,
		Example: "  roster ca create",
		Args:    arguments(0, 0),
		RunE: sh.withLink(func(ctx context.Context, link *connect.Link, _ []string) error {
			member, err := memberWithoutCertificates(dir)
			if err != nil {
				return err
			}
			if err := sh.checkOnlyMember(ctx, link, member); err != nil {
				return err
			}
			return sh.createAuthority(dir, member)
		}),
	}
	cmd.Flags().StringVar(&dir, "data", defaultData, "data `folder` of the member")
	must(cmd.MarkFlagDirname("data"))
	return cmd
}

func memberWithoutCertificates(dir string) (raftnode.Identity, error) {
	member, err := raftnode.Load(dir)
	if err == nil && (member.Certificates || identity.In(dir).Exist()) {
		err = fmt.Errorf("member %s has certificates already\n  fix: to replace the authority, run `roster ca rotate`", member.Name)
	}
	return member, err
}

// checkOnlyMember returns an error if other members would lack a certificate, and so lose their quorum.
func (sh *shell) checkOnlyMember(ctx context.Context, link *connect.Link, own raftnode.Identity) error {
	response, err := call(ctx, sh, v1.NewClusterServiceClient(link).ListMembers, &v1.ListMembersRequest{})
	if err != nil {
		return err
	}
	members := response.GetMembers()
	if len(members) > 1 {
		return fmt.Errorf("the cluster has %d members, and only %s would get a certificate\n  "+
			"fix: remove the others with `roster member remove`, and let them join again afterwards", len(members), own.Name)
	}
	if len(members) == 0 || members[0].GetId() != own.ID {
		return fmt.Errorf("another member than %s has answered\n  fix: add --member %s", own.Name, own.Address)
	}
	return nil
}

// createAuthority writes the files of a new authority, and prints the next steps.
func (sh *shell) createAuthority(dir string, member raftnode.Identity) error {
	folder, err := filepath.Abs(authority.AdminFolder(dir))
	if err != nil {
		return err
	}
	err = authority.Create(dir, member.ClusterName, member.Name, 0, authority.Hosts(member.Address, member.RaftAddress)...)
	if err == nil {
		err = keepOwner(dir)
	}
	if err != nil {
		return fmt.Errorf("create the authority: %w", err)
	}
	sh.printLine("Cluster %s has its own certificate authority from the next start of %s on.\n", member.ClusterName, member.Name)
	sh.printLine("Restart it:         systemctl restart roster-server")
	sh.becomeAdmin(member, identity.In(folder), true)
	sh.printLine("Let agents join:    roster token create agent --uses 10")
	sh.printLine("                    An agent can join as soon as `roster status` no longer shows its node as up.")
	return sh.printData(&filev1.WrittenFiles{Files: authority.KeyFiles(dir)})
}
