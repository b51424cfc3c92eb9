package local

import (
	"fmt"
	"os"
	"regexp"
)

// hostnameMount matches the mount of a container's /etc/hostname. Each engine keeps that file in a folder
// that has the container's id, and Podman in a further one below it.
var hostnameMount = regexp.MustCompile(`/([0-9a-f]{12})[0-9a-f]{52}/(userdata/)?hostname /etc/hostname `)

// Container returns the command of the engine that runs the process, and the short id of its container.
// Both are empty if the process's mounts do not show them.
func (p Process) Container() (engine, id string) {
	mounts, _ := os.ReadFile(fmt.Sprintf("/proc/%d/mountinfo", p.PID)) // it may have ended
	return containerOf(string(mounts))
}

func containerOf(mounts string) (engine, id string) {
	switch found := hostnameMount.FindStringSubmatch(mounts); {
	case found == nil:
		return "", ""
	case found[2] != "":
		return "podman", found[1]
	default:
		return "docker", found[1]
	}
}
