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
	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/internal/slice"
	"roster/proto/atomicfile"
	"roster/proto/english"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func newUser(sh *shell) *cobra.Command {
	return group("user", "Give people and scripts access to the cluster",
		`A user is a person or a script that runs Roster's commands. Mail users are something else: for
them, see the key "users" of a pool, and "roster explain user".`,
		newUserCreate(sh), newUserList(sh))
}

func newUserList(sh *shell) *cobra.Command {
	request := &v1.ListUsersRequest{}
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the users that the cluster knows",
		Long: `List the people and scripts that have access to the cluster, as far as the cluster knows them.
It knows a user in two cases:

- The user appears in a stored event.
- The user has connected to the member that answers this command, since that member started.

A user who is not listed can still have a valid certificate. For example, the certificate may
come from an external authority. Or the user was created after a backup that you have since
restored.`,
	}
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := list(ctx, sh, v1.NewUserServiceClient(link).ListUsers, request)
		return show(sh, response, err, view.Users, response.GetUsers())
	})
}

func newUserCreate(sh *shell) *cobra.Command {
	var role userRole
	var dir string
	cmd := &cobra.Command{
		Use:   "create NAME --role ROLE",
		Short: "Create a certificate and a config file for a user",
		Long: `Create a certificate and a config file for a user. A user is a person or a script.

` + rolesHelp + `

The command creates a folder with the certificate, its private key and the config file. The
user copies these files to ~/.config/roster. A script can instead run ". ./env" in the folder.
To end the user's access, run "roster certs revoke user/NAME".

If the cluster uses an external certificate authority, use "roster certs user" instead.`,
		Example: "  roster user create anna --role operator",
		Args:    arguments(1, 1),
	}
	role.addTo(cmd)
	cmd.Flags().StringVar(&dir, "out", "", "`folder` to create (default: NAME)")
	must(cmd.MarkFlagDirname("out"))
	return sh.linkCommand(cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		name := args[0]
		chosen, err := role.get()
		if err != nil {
			return err
		}
		dir = cmp.Or(dir, name)
		if _, err := os.Lstat(dir); !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s exists already\n  fix: choose another folder with --out", dir)
		}
		files := identity.In(dir)
		if err := errors.Join(identity.ValidateName(name), files.CheckReplace()); err != nil {
			return err
		}
		private, public, err := identity.NewKey()
		if err != nil {
			return err
		}
		response, err := call(ctx, sh, v1.NewCertificateServiceClient(link).CreateUser, &v1.CreateUserRequest{Name: name, Role: string(chosen), PublicKey: public})
		if err != nil {
			return err
		}
		if err := writeUserFolder(dir, response, private); err != nil {
			return err
		}
		settings := []string{filepath.Join(dir, userConfig), filepath.Join(dir, userEnv)}
		if response.GetCertificate() == nil {
			sh.printProse("`roster dev` has no certificates, and each caller is an admin. So %s has only the members' addresses.", dir)
			return sh.printData(&filev1.WrittenFiles{Files: settings})
		}
		sh.printLine("%s is %s of cluster %s. Copy the content of %s to ~/.config/roster of that user, and delete the folder here.", name, withArticle[chosen], response.GetCluster(), dir)
		return sh.printData(writtenCertificate(files, settings...))
	})
}

// The files in a user's folder that name the cluster: as a context, and as variables for a shell.
const (
	userConfig = "config.yaml"
	userEnv    = "env"
)

// writeUserFolder creates the folder of a new user. If that fails, it removes the folder.
func writeUserFolder(dir string, user *v1.CreateUserResponse, private []byte) error {
	err := os.MkdirAll(filepath.Dir(filepath.Clean(dir)), 0o700)
	if err == nil {
		err = os.Mkdir(dir, 0o700)
	}
	if err != nil {
		return fmt.Errorf("make folder for the certificate: %w", err)
	}
	var own identity.Files
	if issued := user.GetCertificate(); issued != nil {
		own = identity.In("")
		err = identity.In(dir).Replace(issued.GetAuthorities(), issued.GetCertificate(), private)
	}
	if err == nil {
		err = connect.SaveContext(filepath.Join(dir, userConfig), &filev1.Context{Name: user.GetCluster(), Members: user.GetMembers(), Ca: own.CA, Cert: own.Cert, Key: own.Key})
	}
	if err == nil {
		err = atomicfile.Write(filepath.Join(dir, userEnv), []byte(exportLines(user.GetMembers(), own)), 0o644)
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	return nil
}

// exportLines returns the commands with which a shell in the user's folder selects the cluster.
func exportLines(members []string, own identity.Files) string {
	text := "# Run `. ./" + userEnv + "` in this folder.\nexport ROSTER_MEMBERS=" + strings.Join(slice.Map(members, shellWord), ",") + "\n"
	if own.IsZero() {
		return text + "unset ROSTER_CA ROSTER_CERT ROSTER_KEY\n"
	}
	return text + fmt.Sprintf(`export ROSTER_CA="$PWD/%s" ROSTER_CERT="$PWD/%s" ROSTER_KEY="$PWD/%s"`+"\n", own.CA, own.Cert, own.Key)
}

var withArticle = map[identity.Role]string{
	identity.Viewer: "a viewer", identity.Operator: "an operator", identity.Admin: "an admin", identity.Backup: "a user for backups",
}

// rolesHelp is the part of the help text that explains the roles.
const rolesHelp = `The role says what the user may do:

    viewer    read everything; enough for Prometheus
    operator  also do the daily work, such as drains, freezes and approvals
    admin     also change the topology and the members, and save snapshots
    backup    only read status, and save snapshots and the first recovery file`

// userRole is the flag --role of commands that issue a user's certificate.
type userRole struct{ word string }

func (r *userRole) addTo(cmd *cobra.Command) {
	cmd.Flags().StringVar(&r.word, "role", "", "`role` of the user: viewer, operator, admin or backup")
	offer(cmd, "role", string(identity.Viewer), string(identity.Operator), string(identity.Admin), string(identity.Backup))
}

func (r *userRole) get() (identity.Role, error) {
	if role := identity.Role(r.word); role.IsUser() {
		return role, nil
	}
	return "", exit.Usagef("--role is %q\n  fix: choose %s", r.word, english.Or(identity.UserRoles()))
}
