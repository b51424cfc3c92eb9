package procfs

import "testing"

func TestAFolderIsSharedIfAMountOfOtherHostsHoldsAPartOfIt(t *testing.T) {
	const table = `22 1 8:1 / / rw shared:1 - ext4 /dev/sda1 rw
30 22 0:40 / /var/vmail rw shared:2 - autofs systemd-1 rw
31 30 0:41 / /var/vmail rw shared:3 - nfs4 files:/mail rw
32 31 8:2 / /var/vmail/own rw - xfs /dev/sdb rw
33 22 0:42 / /srv/our\040mail/example.org rw - ceph 10.0.0.5:/ rw
`
	for folder, want := range map[string]string{
		"/var/vmail": "files:/mail", "/var/vmail/example.org": "files:/mail", "/srv/our mail": "10.0.0.5:/",
		"/var/vmail/own/ann": "", "/var/vmail-old": "", "/home": "",
	} {
		if m, shared := sharedMountIn(table, folder); shared != (want != "") || shared && m.Source != want {
			t.Errorf("%s: %v, %v", folder, m, shared)
		}
	}
}
