package main

import (
	"context"
	"io/fs"
	"path/filepath"

	"roster/client/identity"
	"roster/cmd/internal/connect"
	"roster/internal/thishost"
	"roster/proto/hostport"
	filev1 "roster/proto/roster/file/v1"
	"roster/server/raftnode"
	"roster/server/trust/authority"
)

// startCommand returns the command that starts the member of a data folder. flags are its
// further flags, each after a space.
func startCommand(dir, flags string) string {
	switch abs, _ := filepath.Abs(dir); {
	case abs != defaultData || !hasUnit("roster-server"):
		return "roster server --data " + dir + flags
	case flags != "":
		return `put ROSTER_SERVER_FLAGS="` + flags[1:] + `" into /etc/roster/server.env, then run: systemctl enable --now roster-server`
	}
	return "systemctl enable --now roster-server"
}

// noteLoopback says what it means if addresses of a new member are loopback addresses.
func (sh *shell) noteLoopback(address, raftAddress string) {
	for _, one := range [][3]string{{"--address", address, raftAddress}, {"--raft-address", raftAddress, address}} {
		if hostport.IsLoopback(one[1]) && !hostport.IsLoopback(one[2]) {
			sh.printProse("Warning: %s is %s, a loopback address that no other host reaches.\n  fix: start the member once with another %[1]s", one[0], one[1])
		}
	}
	for _, one := range []string{address, raftAddress} {
		if ip, is := thishost.LoopbackName(context.Background(), one); is {
			sh.printLine("On this host, the name in %s is the loopback address %s, so the member listens on all addresses.\n"+
				"Other hosts must resolve that name to an address of this host.", one, ip)
			return
		}
	}
}

// printOwnSteps prints the next steps for the only member of a cluster that has its own
// authority. It also makes the user its admin, so that later commands need no flags.
func (sh *shell) printOwnSteps(dir string, made raftnode.Identity, local bool) error {
	folder, err := filepath.Abs(authority.AdminFolder(dir))
	if err != nil {
		return err
	}
	sh.printLine("Start it:           %s", startCommand(dir, ""))
	sh.becomeAdmin(made, identity.In(folder), local)
	sh.printLine("Let a member join:  roster token create member")
	sh.printLine("Let agents join:    roster token create agent --uses 10")
	return nil
}

// becomeAdmin makes the user an admin, and says how. If only this machine reaches the member, the cluster
// may be a trial. It then gets no context, which would also apply to other addresses.
func (sh *shell) becomeAdmin(made raftnode.Identity, admin identity.Files, local bool) {
	if !local && admin == identity.In(authority.AdminFolder(defaultData)) {
		admin = identity.In(authority.RootFolder(defaultData)) // the member renews it, and it ends with the member
	}
	var path string
	var err error
	if local {
		path, err = connect.RememberLocalAdmin(made.Address, filepath.Dir(admin.Cert))
	} else if path, err = saveAdmin(made, admin); err != nil {
		sh.printLine("No context was saved: %v", err)
	}
	switch {
	case err != nil:
		sh.printLine("Be its admin:       export ROSTER_MEMBERS=%s ROSTER_CA=%s ROSTER_CERT=%s ROSTER_KEY=%s", made.Address, admin.CA, admin.Cert, admin.Key)
	case local && made.Address != connect.DefaultMember:
		sh.printLine("Be its admin:       export ROSTER_MEMBERS=%s", made.Address)
	default:
		sh.printLine("Be its admin:       you are, by %s", path)
	}
}

// saveAdmin makes the user of this command the admin of the cluster, and returns the file
// that says so.
func saveAdmin(made raftnode.Identity, admin identity.Files) (string, error) {
	path, err := connect.UserFile() // cloud-init, for example, has no home
	if err != nil {
		return "", err
	}
	return path, connect.SaveContext(path, &filev1.Context{Name: made.ClusterName, Members: []string{made.Address}, Ca: admin.CA, Cert: admin.Cert, Key: admin.Key})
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
