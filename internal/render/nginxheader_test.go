package render

import (
	"bytes"
	"testing"
)

func TestNginxGetsVersion2OfTheHeaderOnlyIfItCanSendThat(t *testing.T) {
	for printed, want := range map[string]bool{
		"nginx version: nginx/1.31.4\n":          true,
		"nginx version: nginx/1.32.0 (Ubuntu)\n": true,
		"nginx version: nginx/1.31.3\n":          false,
		"nginx version: nginx/1.22.11\n":         false,
		"nginx version: freenginx/1.31.9\n":      false,
		"":                                       false,
	} {
		o := allowing(Options{Host: Host{NginxVersion: func() string { return printed }}})
		file, err := Named("nginx")(inputOf(nodeOf(1, "", "imap:143", "imap:20143+v2")), o)
		sends, usesPort := bytes.Contains(file.Text, []byte("proxy_protocol v2;")), bytes.Contains(file.Text, []byte(":20143 "))
		if err != nil || sends != want || usesPort != want {
			t.Errorf("%q: %v\n%s", printed, err, file.Text)
		}
	}
}
