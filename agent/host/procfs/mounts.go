package procfs

import (
	"os"
	"slices"
	"strings"
)

// Mount is a file system of this host.
type Mount struct{ Point, Type, Source string }

// sharedTypes are the types of the file systems that several hosts can mount.
var sharedTypes = []string{
	"nfs", "nfs4", "cifs", "smb3", "ceph", "gfs2", "ocfs2", "lustre", "gpfs", "beegfs",
	"fuse.ceph", "fuse.ceph-fuse", "fuse.glusterfs", "fuse.juicefs", "fuse.sshfs",
}

// SharedMount returns a file system that other hosts can mount too, and that holds a folder or a part of
// it. The folder is an absolute path without links.
func SharedMount(folder string) (Mount, bool) {
	table, _ := os.ReadFile("/proc/self/mountinfo") // without it, nothing is known
	return sharedMountIn(string(table), folder)
}

func sharedMountIn(table, folder string) (Mount, bool) {
	var holder Mount
	for _, m := range parseMounts(table) {
		switch {
		case isWithin(folder, m.Point) && len(m.Point) >= len(holder.Point): // a later mount hides an earlier one
			holder = m
		case isWithin(m.Point, folder) && slices.Contains(sharedTypes, m.Type):
			return m, true
		}
	}
	return holder, slices.Contains(sharedTypes, holder.Type)
}

// parseMounts reads lines such as `36 25 0:51 / /var/vmail rw shared:1 - nfs4 files:/mail rw`.
func parseMounts(table string) (all []Mount) {
	for line := range strings.Lines(table) {
		before, after, _ := strings.Cut(line, " - ")
		if place, system := strings.Fields(before), strings.Fields(after); len(place) > 4 && len(system) > 1 {
			all = append(all, Mount{Point: strings.ReplaceAll(place[4], `\040`, " "), Type: system[0], Source: system[1]})
		}
	}
	return all
}

func isWithin(path, folder string) bool {
	return folder == "/" || strings.HasPrefix(path+"/", folder+"/")
}
