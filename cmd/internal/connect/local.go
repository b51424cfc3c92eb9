package connect

import (
	"errors"
	"io/fs"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"roster/client/identity"
	"roster/server/raftnode"
	"roster/server/trust/authority"
)

// DefaultData is the data folder of a member, as packages create it.
const DefaultData = "/var/lib/roster/member"

// errHasContext means that commands without flags call another cluster.
var errHasContext = errors.New("a context is in use")

// localLink returns the path of the user's link to the admin's folder of the member at an address.
func localLink(address string) (string, error) {
	file, err := UserFile()
	return filepath.Join(filepath.Dir(file), "local", url.PathEscape(address)), err
}

// RememberLocalAdmin lets the user's commands find the admin's folder of a member on loopback. It returns
// the path of what it has written. After an error, the user must name the files.
func RememberLocalAdmin(address, folder string) (string, error) {
	if known, err := LoadContexts(); err != nil || known.GetCurrent() != "" {
		return "", errors.Join(errHasContext, err)
	}
	link, err := localLink(address)
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(filepath.Dir(link), 0o755); err != nil {
		return "", err
	}
	if err := os.Remove(link); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	return link, os.Symlink(folder, link)
}

// localAdmin returns the admin's files for a member of this host, if this user can read them.
func localAdmin(address string) identity.Files {
	var folders []string
	if link, err := localLink(address); err == nil {
		folders = append(folders, link)
	}
	if address == DefaultMember {
		folders = append(folders, authority.AdminFolder(DefaultData))
	}
	for _, folder := range folders {
		target, err := filepath.EvalSymlinks(folder)
		if files := identity.In(target); err == nil && unix.Access(files.Key, unix.R_OK) == nil && !isTaken(address, filepath.Dir(target)) {
			return files
		}
	}
	return identity.Files{}
}

// isTaken reports whether another program has the address of a member that does not run, such as `roster dev`.
// A member locks its data folder before it listens.
func isTaken(address, data string) bool {
	conn, err := net.DialTimeout("tcp", address, time.Second)
	if err != nil {
		return false
	}
	_ = conn.Close()
	return !raftnode.Runs(data)
}
