package dovecot

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"

	"roster/agent/mailserver/dovecot/authsocket"
	"roster/agent/mailserver/dovecot/doveconf"
	"roster/internal/health/checkpart"
)

// setupOf reads a config whose lines are separated by semicolons. FILE is a file with some text.
func setupOf(t *testing.T, config, file string) databaseSetup {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	return readDatabases(path+".socket", doveconf.Parse(strings.NewReplacer(";", "\n", "FILE", path).Replace(config)))
}

func TestTheConfigDecidesWhichLookupsAreSent(t *testing.T) {
	const guard = ";userdb roster-name {;driver = passwd-file;};passdb {;name = roster-end;driver = passwd-file;}"
	for config, want := range map[string]string{
		"passdb sql {;};userdb sql {;}":                      "users observer real",
		"passdb {;driver = sql;};userdb {;driver = static;}": "",
		"passdb sql {;};userdb static {;}" + guard:           "",
		"passdb sql {;};userdb prefetch {;}" + guard:         "",
		"passdb sql {;}": "",
		"passdb sql {;};userdb sql {;};userdb static {;}":                      "",
		"userdb sql {;};userdb static {;skip = notfound;}":                     "users observer",
		"userdb sql {;};userdb static {;allow_all_users = yes;}":               "users real",
		"userdb {;driver = static;args = uid=5 allow_all_users=yes;}":          "real",
		"userdb_static {;allow_all_users = yes;};userdb static {;}":            "real",
		"userdb sql {;};protocol !imap {;userdb static {;};}":                  "",
		"userdb sql {;};protocol imap {;userdb static {;};}":                   "users observer real",
		"passdb pam {;};passdb passwd-file {;};passdb sql {;master = yes;}":    "passwords",
		"passdb passwd-file {;};passdb {;driver = checkpassword;}":             "",
		"passdb ldap {;bind = yes;}":                                           "passwords",
		"passdb x {;driver = ldap;passdb_ldap {;bind_userdn = uid=%{user};};}": "",
		"passdb {;driver = ldap;args = FILE;}":                                 "",
	} {
		s := setupOf(t, config, "auth_bind_userdn = uid=%u")
		var sent []string
		add := func(name string, is bool) {
			if is {
				sent = append(sent, name)
			}
		}
		add("users", checkpart.Passed(s.UserLookup(true)))
		add("observer", checkpart.Passed(s.UserLookup(false)) || checkpart.Passed(s.PasswordLookup(false)))
		add("passwords", checkpart.Passed(s.PasswordLookup(true)))
		add("real", s.MayLookUpRealUser())
		if got := strings.Join(sent, " "); got != want {
			t.Errorf("%s: %q, want %q", config, got, want)
		}
	}
}

func TestTheServersOfMariaDBAreReadFromBothSeries(t *testing.T) {
	const old = "userdb {;driver = sql;args = FILE;}"
	both := []sqlServer{{"tcp", "a:33"}, {"unix", "/b"}}
	for _, c := range []struct {
		config, file string
		want         []sqlServer
	}{
		{old, "driver = mysql\nconnect = host=a host=/b \\\n port=33 user=mail", both},
		{old, "driver = mysql\nconnect = host=a option_file=/my.cnf", nil},
		{old, "driver = pgsql\nconnect = host=a", nil},
		{"sql_driver = mysql;mysql_port = 0;mysql a {;port = 33;};mysql x {;host = /b;};userdb sql {;}", "", both},
		{"mysql_port = 0;userdb sql {;sql_driver = mysql;mysql a {;};}", "", []sqlServer{{"tcp", "a:3306"}}},
	} {
		if got := setupOf(t, c.config, c.file).userdbs[0].servers; !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s with %q: %v", c.config, c.file, got)
		}
	}
}

func TestALookupAfterAFailureWaitsForOneGreetingOfTheServer(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	var dials atomic.Int32
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			dials.Add(1)
			_, _ = conn.Write([]byte("hello"))
			_ = conn.Close()
		}
	}()
	s := databaseSetup{userdbs: []database{{servers: []sqlServer{{"tcp", listener.Addr().String()}}}}}
	record := filepath.Join(t.TempDir(), "record")
	a := askerOfUsers(record)
	ask := func(failed bool) error {
		_, err := a.ask(t.Context(), s, func() (authsocket.Answer, error) { return authsocket.Answer{Failed: failed}, nil })
		return err
	}
	for _, failed := range []bool{false, false, true, true, true, true, false, true} {
		if err := ask(failed); err != nil {
			t.Fatal(err)
		}
	}
	if dials.Load() != 2 {
		t.Errorf("%d connections, want one at the start and one for the failure", dials.Load())
	}
	_ = listener.Close()
	if err := ask(false); !errors.Is(err, errServerAway) {
		t.Errorf("without the server: %v", err)
	}
	a = askerOfUsers(record)
	if err := ask(false); !errors.Is(err, errServerAway) {
		t.Errorf("after a restart of the agent: %v", err)
	}

	s.userdbs[0].servers = []sqlServer{{"unix", record + ".socket"}}
	if err := ask(false); !errors.Is(err, errServerUnknown) {
		t.Errorf("with an address that may be wrong: %v", err)
	}
	a.doubted = a.doubted.Add(-askAnywayAfter)
	if err := ask(false); err != nil {
		t.Errorf("a minute later: %v", err)
	}
}
