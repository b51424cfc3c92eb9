package dovecot

import (
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/require"
	"roster/internal/health/checkpart"
)

// A hosting panel gives each customer an account and a folder, and each domain a file of passwords.
const (
	addCustomer = `add() { # NAME UID
		mkdir -p store/home/$1/$1.test/u/Maildir domains/$1.test; chown -R $2:$2 store/home/$1; chmod 750 store/home/$1
		echo "u@$1.test:{PLAIN}pw:$2:$2::$PWD/store/home/$1/$1.test/u" >domains/$1.test/passwd
	}
	`
	deleteBert = "rm -r store/home/bert domains/bert.test"
)

func imapAtASocket() string {
	return pick("disable_plaintext_auth = no", "auth_allow_cleartext = yes") + `
protocols = imap
service imap-login {
  inet_listener imap {
    port = 0
  }
  inet_listener imaps {
    port = 0
  }
  unix_listener client {
  }
}
`
}

// startPanel starts a Dovecot whose check has chosen the folder of the customer bert. Only the user database
// knows where the mail is, and it cannot list its users.
func startPanel(t *testing.T) *checkedDovecot {
	d := newCheckedDovecot(t)
	d.mountStore()
	d.sh(addCustomer + "add bert 6002; add anna 6001")
	d.start(passwdFile("passdb", "$PWD/domains/%d/passwd") + passwdFile("userdb", "$PWD/domains/%d/passwd") + imapAtASocket())
	end := d.session("u@bert.test")
	d.expect(checkpart.StoreRead, passes)
	d.expect(checkpart.StoreWrite, passes)
	end()
	return d
}

// session starts an IMAP session, and returns the function that ends it.
func (d *checkedDovecot) session(user string) (end func()) {
	isListed := func() bool {
		who, _ := d.doveadm("who").Output() // a failure lists nobody
		return strings.Contains(string(who), user)
	}
	client, err := net.Dial("unix", d.dir+"/run/client")
	if err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(func() { _ = client.Close() })
	if _, err := fmt.Fprintf(client, "a LOGIN %s pw\r\n", user); err != nil {
		d.t.Fatal(err)
	}
	await.True(d.t, time.Minute, user+" has a session", isListed)
	return func() {
		_ = client.Close()
		await.True(d.t, time.Minute, "the session has ended", func() bool { return !isListed() })
	}
}

func TestWhatHappensToOneCustomerIsNoFailureOfTheStore(t *testing.T) {
	require.Real(t)
	for name, event := range map[string]string{
		"deleted":                 deleteBert,
		"folder is deleted first": "rm -r store/home/bert",
		"renamed":                 deleteBert + "; " + addCustomer + "add bernd 6002",
		"moved":                   "mv store/home/bert store/bert; sed -i s,home/,, domains/bert.test/passwd",
		"suspended by chmod":      "chmod 0 store/home/bert",
		"suspended by chown":      "chown -R 0:0 store/home/bert",
		"may only read":           "chmod -R a-w store/home/bert",
	} {
		for _, agent := range []string{"runs", "is stopped"} {
			t.Run(name+" while the agent "+agent, func(t *testing.T) {
				t.Parallel()
				d := startPanel(t)
				d.session("u@anna.test")
				d.sh(event)
				if agent != "runs" {
					d.restartAgent()
				}
				d.expect(checkpart.StoreRead, passes)
				d.expect(checkpart.StoreWrite, passes)
				d.expect(checkpart.UserLookup, passes)

				d.sh("mount -o remount,ro store")
				d.expect(checkpart.StoreRead, fails)
			})
		}
	}
}

func TestAfterTheOnlyKnownCustomerIsDeletedTheVolumeIsStillChecked(t *testing.T) {
	require.Real(t)
	t.Parallel()
	d := startPanel(t)
	d.sh(deleteBert)
	await.True(t, time.Minute, "Dovecot has noticed it", func() bool { return d.doveadm("user", "u@bert.test").Run() != nil })
	d.expect(checkpart.StoreRead, passes)
	d.expect(checkpart.StoreWrite, notTried)

	d.sh("umount --lazy store; " + addCustomer + "add anna 6001") // Dovecot would make her folder again
	d.session("u@anna.test")
	d.restartAgent()
	d.expect(checkpart.StoreRead, fails)
}

func TestAFailureOfTheOnlyKnownCustomerHasNoResultUntilAnotherOneShowsMore(t *testing.T) {
	require.Real(t)
	t.Parallel()
	d := startPanel(t)
	d.sh("chmod 0 store/home/bert domains/bert.test/passwd; echo >>domains/bert.test/passwd")
	d.expect(checkpart.StoreRead, unclear)
	await.True(t, time.Minute, "Dovecot reads the file again", func() bool {
		return resultOf(d.try(checkpart.UserLookup, checkpart.Attempt{})) == unclear
	})

	d.session("u@anna.test")
	d.expect(checkpart.UserLookup, passes)
	d.gives(checkpart.StoreRead, checkpart.Attempt{}, nil)
}

func TestAFailureOfAllCustomersCountsAtOnce(t *testing.T) {
	require.Real(t)
	for name, c := range map[string]struct {
		fault, part string
		want        result
	}{
		"lost":      {"mv store/home store/lost", checkpart.StoreRead, fails},
		"locked":    {"chmod 0 store/home", checkpart.StoreRead, fails},
		"unmounted": {"umount --lazy store; rm -r domains", checkpart.StoreRead, fails},
		"full":      {"cat /dev/zero >store/large || true", checkpart.StoreWrite, isFull},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := startPanel(t)
			d.session("u@anna.test")
			d.sh(c.fault)
			d.expect(c.part, c.want)
			d.expect(c.part, c.want)
		})
	}
}

func TestTheCheckLeavesNoTraceInTheFolderOfACustomer(t *testing.T) {
	require.Real(t)
	t.Parallel()
	d := startPanel(t)
	d.sh("touch -d 2020-01-01 store/home/bert")
	d.expect(checkpart.StoreWrite, passes)
	if folder, err := os.Stat(d.dir + "/store/home/bert"); err != nil || folder.ModTime().Year() > 2020 {
		t.Errorf("the folder has changed: %v", err)
	}
}

func TestTheCheckFollowsAPathThatWasEditedWhileDovecotWasStopped(t *testing.T) {
	require.Real(t)
	t.Parallel()
	const stop = "doveadm -c $PWD/dovecot.conf stop"
	d := startPanel(t)
	d.sh(stop + `; echo "` + pick("mail_location = maildir:", "mail_path = ") + `$PWD/typo/%{user}" >>dovecot.conf`)
	d.expect(checkpart.StoreRead, passes)
	d.sh("dovecot -c $PWD/dovecot.conf >/dev/null 2>&1")
	defer d.sh(stop)
	d.expect(checkpart.StoreRead, fails)
}
