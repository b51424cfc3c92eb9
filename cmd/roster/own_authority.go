package main

import (
	"io/fs"
	"path/filepath"

	"roster/client/identity"
	"roster/cmd/internal/contexts"
	filev1 "roster/proto/roster/file/v1"
	"roster/server/authority"
	"roster/server/raftnode"
)

// printOwnSteps prints the next steps for the only member of a cluster that has its own
// authority. It also makes a context for the admin, so that later commands need no flags.
// If only this machine reaches the member, the cluster may be a test, and nothing outside of
// the data folder is changed.
func (sh *shell) printOwnSteps(dir string, made raftnode.Identity, local bool) error {
	folder, err := filepath.Abs(authority.AdminFolder(dir))
	if err != nil {
		return err
	}
	admin := identity.In(folder)
	sh.printLine("Start it:           %s", startCommand(dir, ""))
	var path string
	if !local {
		if path, err = saveAdmin(made, admin); err != nil {
			sh.printLine("No context was saved: %v", err)
		}
	}
	if local || err != nil {
		sh.printLine("Be its admin:       export ROSTER_MEMBERS=%s ROSTER_CA=%s ROSTER_CERT=%s ROSTER_KEY=%s", made.Address, admin.CA, admin.Cert, admin.Key)
	} else {
		sh.printLine("Be its admin:       you are, by %s", path)
	}
	sh.printLine("Let a member join:  roster token create member")
	sh.printLine("Let agents join:    roster token create agent --uses 10")
	return nil
}

// saveAdmin makes the user of this command the admin of the cluster, and returns the file
// that says so.
func saveAdmin(made raftnode.Identity, admin identity.Files) (string, error) {
	path, err := contexts.UserFile() // cloud-init, for example, has no home
	if err != nil {
		return "", err
	}
	return path, contexts.Save(path, &filev1.Context{Name: made.ClusterName, Members: []string{made.Address}, Ca: admin.CA, Cert: admin.Cert, Key: admin.Key})
}

// keepOwner gives the files of a data folder to its owner. Packages create the folder for
// the user that runs the member, and root runs `roster init`. The admin's certificate stays
// root's.
func keepOwner(dir string) error {
	var files []string
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && path == authority.AdminFolder(dir) {
			return fs.SkipDir
		}
		files = append(files, path)
		return err
	})
	if err != nil {
		return err
	}
	return identity.KeepOwner(dir, files...)
}
