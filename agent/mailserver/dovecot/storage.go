package dovecot

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"roster/agent/host/procfs"
	"roster/agent/mailserver"
	"roster/internal/diagnosis"
	"roster/internal/node"
	filev1 "roster/proto/roster/file/v1"
)

// sampledUsers is how many users show where the mailboxes are.
const sampledUsers = 3

// NotLocal implements mailserver.StoreFinder. With `storage: local`, nothing would keep two hosts from
// opening one mailbox on shared files.
func (s *Server) NotLocal(ctx context.Context) error {
	for _, folder := range s.mailFolders(ctx) {
		if target, err := filepath.EvalSymlinks(folder); err == nil {
			folder = target
		}
		if mount, shared := procfs.SharedMount(folder); shared && folder != "/" {
			return diagnosis.Errorf("the mailboxes of Dovecot are not local: %s is %s (%s); "+
				"fix: give `storage` a name, such as nfs-1, and the same one on each host that mounts these files", mount.Point, mount.Source, mount.Type)
		}
	}
	return nil
}

// mailFolders returns the folders above the mailboxes of some users. If it finds none, it returns the
// folder of the config.
func (s *Server) mailFolders(ctx context.Context) (folders []string) {
	records, err := os.MkdirTemp("", "roster-users")
	if err != nil {
		return nil
	}
	defer func() { _ = os.RemoveAll(records) }()
	f := &finder{server: s, users: askerOfUsers(filepath.Join(records, "servers"))}
	users := slices.Concat(f.Active(ctx), f.Listed(ctx, false))
	for _, user := range users[:min(len(users), sampledUsers)] {
		if at, err := f.OfUser(ctx, user); err == nil {
			folders = append(folders, at.Above)
		}
	}
	if at, err := f.OfConfig(ctx); err == nil && len(folders) == 0 {
		folders = append(folders, at.Above)
	}
	return folders
}

// Inspect implements mailserver.Inspector.
func (s *Server) Inspect(ctx context.Context, _ mailserver.Inspection, c *filev1.DaemonCheck) {
	if s.daemon.Config.GetStorage() != node.Local {
		return
	}
	if err := s.NotLocal(ctx); err != nil {
		c.Faults = append(c.Faults, err.Error())
	}
}
