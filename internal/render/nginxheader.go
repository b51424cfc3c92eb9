package render

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"time"

	v1 "roster/proto/roster/v1"
)

// askNginxWithin limits the question for nginx's version.
const askNginxWithin = 10 * time.Second

// nginxFile is the format for the nginx of this host.
func nginxFile(in *v1.Traffic, o Options) (File, error) {
	can := abilities{needsAddresses: true}
	if o.Host.NginxVersion != nil {
		can.secondHeader = sendsSecondHeader(o.Host.NginxVersion())
	}
	return builtIn("nginx.tmpl", can)(in, o)
}

// sendsSecondHeader reports whether an nginx can send version 2 of the PROXY header, which Dovecot needs.
// Forks print another name, and have their own numbers.
func sendsSecondHeader(printed string) bool {
	var major, minor, patch int
	_, err := fmt.Sscanf(printed, "nginx version: nginx/%d.%d.%d", &major, &minor, &patch)
	return err == nil && slices.Compare([]int{major, minor, patch}, []int{1, 31, 4}) >= 0
}

func askNginx() string {
	ctx, cancel := context.WithTimeout(context.Background(), askNginxWithin)
	defer cancel()
	printed, _ := exec.CommandContext(ctx, "nginx", "-v").CombinedOutput() // without nginx, the file suits all versions
	return string(printed)
}
