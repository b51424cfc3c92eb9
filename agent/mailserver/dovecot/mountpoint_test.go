package dovecot

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"roster/agent/health/check"
	"roster/integration/rig/require"
	"roster/internal/health/checkpart"
)

func TestARealDovecotStoresNoMailBelowALostMount(t *testing.T) {
	require.Real(t)
	agent := checkpart.Attempt{LastClient: func(string) time.Time { return time.Now() }}
	for name, c := range map[string]struct {
		attempt checkpart.Attempt
		// before prepares the folder that the mount hides.
		before string
		closes bool
	}{
		"the agent":                    {agent, "true", true},
		"roster agent check":           {checkpart.Attempt{}, "true", false},
		"the mount may need its files": {agent, "touch store/key", false},
	} {
		t.Run(name, func(t *testing.T) {
			d := newCheckedDovecot(t)
			d.sh(c.before)
			d.mountStore()
			d.sh(`mkdir store/example.org; chown -R 5000 store
				echo "ann@example.org:{PLAIN}pw:5000:5000::$PWD/store/example.org/ann" | tee userdb >passdb`)
			d.start(passwdFile("passdb", "$PWD/passdb") + passwdFile("userdb", "$PWD/userdb"))
			save := func() error {
				command := d.doveadm("save", "-u", "ann@example.org")
				command.Stdin = strings.NewReader("Subject: a\n\nb\n")
				return command.Run()
			}
			d.gives(checkpart.StoreWrite, c.attempt, nil)
			if err := save(); err != nil {
				t.Fatalf("with the mount: %v", err)
			}

			d.sh("umount --lazy store")
			err := save()
			stored, _ := filepath.Glob(d.dir + "/store/example.org/ann/Maildir/new/*")
			if (err != nil) != c.closes || (len(stored) == 0) != c.closes {
				t.Errorf("without the mount, the disk has %v: %v", stored, err)
			}
			d.gives(checkpart.StoreRead, c.attempt, check.ErrUnhealthy)

			d.sh("chmod a+x store; rm " + checkpart.RecordFile) // the fix for a store that has moved to this disk
			if err := save(); err != nil {
				t.Errorf("after the fix: %v", err)
			}
		})
	}
}
