package local

import (
	"strings"
	"testing"
)

func TestTheMountsOfAProcessNameItsContainer(t *testing.T) {
	long := strings.Repeat("0123456789abcdef", 4)
	for source, want := range map[string]string{
		"/var/lib/docker/containers/" + long + "/hostname":                      "docker 0123456789ab",
		"/containers/storage/overlay-containers/" + long + "/userdata/hostname": "podman 0123456789ab",
		"/srv/hostname": " ",
	} {
		engine, id := containerOf("25 1 254:0 / / rw - ext4 /dev/vda rw\n61 25 254:0 " + source + " /etc/hostname rw - ext4 /dev/vda rw\n")
		if got := engine + " " + id; got != want {
			t.Errorf("%s gives %q", source, got)
		}
	}
}
