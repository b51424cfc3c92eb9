package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/client/identity"
	"roster/cmd/internal/exit"
	"roster/proto/naming"
	filev1 "roster/proto/roster/file/v1"
)

// certsBackdate is how much earlier than now a new certificate begins.
const certsBackdate = 5 * time.Minute

func newCerts(sh *shell) *cobra.Command {
	return group("certs", "Revoke certificates, or issue them from an external authority",
		`Most clusters have their own certificate authority, which "roster ca" manages. In such a cluster,
you need only "roster certs revoke" and "roster certs revocations".

The other commands are for a cluster with an external authority, which you manage yourself.
"roster certs ca" creates such an authority in a folder. The commands "agent", "member" and
"user" issue certificates from it, and never overwrite a file. Members and agents read a new
certificate file without a restart.

You can also use any other authority. Each certificate must have exactly one subject
alternative name of the type URI: roster://CLUSTER/ROLE/NAME. ROLE is member, agent, viewer,
operator or admin.

None of these commands is about the certificates of your mail servers.`,
		newCertsCA(sh),
		newCertsIssue(sh, identity.Member, "NAME", "a member", "NAME is the name that you give to \"roster init\" or \"roster join\"."),
		newCertsIssue(sh, identity.Agent, "NODE", "an agent", "NODE is the node's id. The certificate is valid only for this node."),
		newCertsUser(sh),
		newCertsRevoke(sh), newCertsRevocations(sh))
}

func newCertsCA(sh *shell) *cobra.Command {
	var cluster, dir string
	var validity time.Duration
	cmd := &cobra.Command{
		Use:   "ca --cluster NAME",
		Short: "Create an external certificate authority",
		Long: `Create an external certificate authority. You do not need it if the cluster has its own
authority, which "roster init" creates.

The command writes two files. Copy ca.pem to all members, nodes and users. Keep ca-key.pem
secret, and do not copy it to a member or a node.`,
		Example: "  roster certs ca --cluster example-mail --dir certs",
	}
	cmd.Flags().StringVar(&cluster, "cluster", "", "`name` of the cluster, as in \"roster init\"")
	cmd.Flags().StringVar(&dir, "dir", "certs", "`folder` for the authority")
	cmd.Flags().DurationVar(&validity, "validity", 0, "how long the authority is valid: a `duration` such as 8760h (default 10 years)")
	must(cmd.MarkFlagDirname("dir"))
	cmd.RunE = func(*cobra.Command, []string) error {
		if cluster == "" {
			return exit.Usagef("the cluster has no name: give the one of init with --cluster")
		}
		authority, err := identity.NewAuthority(cluster, validity)
		if err != nil {
			return err
		}
		if err := authority.Save(dir); err != nil {
			return err
		}
		sh.printLine("The authority of %s is in %s, valid until %s. Keep %s to yourself.",
			cluster, dir, authority.NotAfter().Format(time.DateOnly), identity.CAKeyFile)
		return sh.printData(&filev1.WrittenFiles{
			Files: []string{filepath.Join(dir, identity.CAFile), filepath.Join(dir, identity.CAKeyFile)}, ExpireTime: timestamppb.New(authority.NotAfter()),
		})
	}
	return cmd
}

func newCertsIssue(sh *shell, role identity.Role, argument, whose, about string) *cobra.Command {
	short := "Issue " + whose + "'s certificate from an external authority"
	cmd := &cobra.Command{
		Use:     string(role) + " " + argument,
		Short:   short,
		Long:    fmt.Sprintf("%s.\n%s\n\nThe command writes %[3]s-%[4]s.pem and %[3]s-%[4]s-key.pem.", short, about, role, argument),
		Example: "  roster certs " + string(role) + " " + map[identity.Role]string{identity.Member: "m1", identity.Agent: "node-1"}[role],
		Args:    arguments(1, 1),
	}
	return sh.issueCommand(cmd, whose, func() (identity.Role, error) { return role, nil })
}

func newCertsUser(sh *shell) *cobra.Command {
	var role userRole
	cmd := &cobra.Command{
		Use:   "user NAME --role ROLE",
		Short: "Issue a user's certificate from an external authority",
		Long: `Issue a user's certificate from an external authority. A user is a person or a script.

` + rolesHelp + `

The command writes user-NAME.pem and user-NAME-key.pem.`,
		Example: "  roster certs user anna --role operator",
		Args:    arguments(1, 1),
	}
	role.addTo(cmd)
	return sh.issueCommand(cmd, "a user", role.get)
}

// issueCommand adds the flags and the action of a command that issues a certificate.
func (sh *shell) issueCommand(cmd *cobra.Command, whose string, role func() (identity.Role, error)) *cobra.Command {
	var dir, out string
	var with identity.Issue
	cmd.Flags().StringVar(&dir, "dir", "certs", "`folder` of the authority")
	cmd.Flags().StringVar(&out, "out", "", "`folder` for the new files (default: the folder of the authority)")
	cmd.Flags().DurationVar(&with.Validity, "validity", 0, "how long the certificate is valid: a `duration` such as 720h (default 1 year)")
	cmd.Flags().StringSliceVar(&with.Hosts, "host", nil, "DNS `name` or IP address to add to the certificate; programs such as curl need it, Roster does not")
	must(cmd.MarkFlagDirname("dir"))
	must(cmd.MarkFlagDirname("out"))
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		out = cmp.Or(out, dir)
		role, err := role()
		if err != nil {
			return err
		}
		if err := naming.Err(naming.NodeID(args[0])); role == identity.Agent && err != nil {
			return fmt.Errorf("make the certificate of %s: %w", whose, err)
		}
		authority, err := identity.LoadAuthority(dir)
		if err != nil {
			return err
		}
		// Hosts whose clocks are a little behind accept it at once. A certificate that begins
		// before a revocation is refused, so this is short.
		with.NotBefore = time.Now().Add(-certsBackdate)
		issued, err := authority.Issue(role, args[0], with)
		if err != nil {
			return fmt.Errorf("make the certificate of %s: %w", whose, err)
		}
		if err := os.MkdirAll(out, 0o700); err != nil {
			return fmt.Errorf("make folder for the certificate: %w", err)
		}
		base := filepath.Join(out, cmd.Name()+"-"+args[0])
		if err := issued.Save(base+".pem", base+"-key.pem"); err != nil {
			return err
		}
		sh.printLine("%s.pem is %s, valid until %s; its key is %s-key.pem.",
			base, issued.Identity, issued.NotAfter.Format(time.DateOnly), base)
		return sh.printData(&filev1.WrittenFiles{
			Files: []string{base + ".pem", base + "-key.pem"}, Identity: issued.Identity.URI(), ExpireTime: timestamppb.New(issued.NotAfter),
		})
	}
	return cmd
}
