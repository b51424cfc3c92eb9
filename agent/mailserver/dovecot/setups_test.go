package dovecot

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/require"
	"roster/internal/health/checkpart"
)

const (
	ann = "ann@example.org"
	// outage is long enough for several lookups that hang, and for a search for the store.
	outage = 25 * time.Second
)

// source is where a setup has its users.
type source int

const (
	inFiles source = iota
	inSystem
	inMariaDB
	inLDAP
)

// userSetup is one way to give Dovecot its users.
type userSetup struct {
	name   string
	source source
	config string
	// users and passwords are the results of the two lookups while logins work.
	users, passwords result
}

// usualSetups has the ways of Dovecot's manual.
func usualSetups() []userSetup {
	const home23, home24 = "$PWD/store/%d/%n", "$PWD/store/%{user | domain}/%{user | username}"
	const where24 = " FROM users WHERE name = '%{user}'"
	fields := ";fields {;uid = 5000;gid = 5000;home = " + home24 + ";}"
	args := "args = uid=5000 gid=5000 home=" + home23
	static := block("userdb", "static", args, fields)
	allowAll := block("userdb", "static", args+" allow_all_users=yes", "allow_all_users = yes"+fields)
	prefetch := block("userdb", "prefetch", "", "")
	sqlPasswords := block("passdb", "sql", "args = $PWD/sql.conf",
		"query = SELECT password, 5000 AS userdb_uid, 5000 AS userdb_gid, '$PWD/store/example.org/ann' AS userdb_home"+where24)
	sqlUsers := block("userdb", "sql", "args = $PWD/sql.conf",
		"query = SELECT 5000 AS uid, 5000 AS gid, '$PWD/store/example.org/ann' AS home"+where24+";iterate_query = SELECT name AS user FROM users")
	ldapPasswords := block("passdb", "ldap", "args = $PWD/ldap.conf",
		"filter = (mail=%{user});default_password_scheme = PLAIN;fields {;password = %{ldap:userPassword};}")
	ldapUsers := block("userdb", "ldap", "args = $PWD/ldap.conf",
		"filter = (mail=%{user});iterate_filter = (mail=*);iterate_fields {;user = %{ldap:mail};}"+fields)
	ldapBind := block("passdb", "ldap", "args = $PWD/bind.conf", "filter = (mail=%{user});bind = yes")
	ldapTemplate := block("passdb", "ldap", "args = $PWD/template.conf", "filter = (mail=%{user});bind = yes;bind_userdn = uid=%{user | username},o=mail")
	lua := func(kind string) string {
		return block(kind, "lua", "args = file=$PWD/auth.lua", "lua_file = $PWD/auth.lua")
	}
	files := func(path string) string { return passwdFile("passdb", path) + passwdFile("userdb", path) }
	master := "auth_master_user_separator = *\n" + pick(
		"passdb {\ndriver = passwd-file\nargs = $PWD/masters\n", "passdb masters {\ndriver = passwd-file\npasswd_file_path = $PWD/masters\n") +
		"master = yes\nresult_success = continue\n}\n"
	pam := block("passdb", "pam", "", "")
	const one, each = "$PWD/example.org/passwd", "$PWD/%d/passwd"
	return []userSetup{
		{"passwd-file", inFiles, files(one), passes, passes},
		{"passwd-file for each domain", inFiles, files(each), passes, passes},
		{"passwd-file, static", inFiles, passwdFile("passdb", one) + static, notTried, passes},
		{"master, PAM and passwd-file", inFiles, master + pam + files(one), passes, partly},
		{"PAM, passwd", inSystem, pam + block("userdb", "passwd", "", ""), passes, notTried},
		{"Lua", inFiles, lua("passdb") + lua("userdb"), passes, notTried},
		{"SQL", inMariaDB, sqlPasswords + sqlUsers, passes, notTried},
		{"SQL, static", inMariaDB, sqlPasswords + static, notTried, notTried},
		{"SQL, allow_all_users", inMariaDB, sqlPasswords + allowAll, notTried, notTried},
		{"SQL, prefetch", inMariaDB, sqlPasswords + prefetch, notTried, notTried},
		{"SQL, prefetch and SQL", inMariaDB, sqlPasswords + prefetch + sqlUsers, passes, notTried},
		{"LDAP", inLDAP, ldapPasswords + ldapUsers, passes, passes},
		{"LDAP bind, static", inLDAP, ldapBind + static, notTried, passes},
		{"LDAP bind by template, static", inLDAP, ldapTemplate + static, notTried, notTried},
	}
}

// setupFiles writes the files that these configs name. $HOST is that of the database.
const setupFiles = `mkdir -p example.org store/example.org/ann/Maildir; chown -R 5000 store
echo "ann@example.org:{PLAIN}pw:5000:5000::$PWD/store/example.org/ann" >example.org/passwd
echo "admin:{PLAIN}master" >masters
cat >sql.conf <<END
driver = mysql
connect = host=$HOST dbname=mail user=mail password=mail
password_query = SELECT password, 5000 AS userdb_uid, 5000 AS userdb_gid, '$PWD/store/%d/%n' AS userdb_home FROM users WHERE name = '%u'
user_query = SELECT 5000 AS uid, 5000 AS gid, '$PWD/store/%d/%n' AS home FROM users WHERE name = '%u'
iterate_query = SELECT name AS user FROM users
END
printf '%s\n' "uris = ldap://$HOST" 'base = o=mail' 'pass_filter = (mail=%u)' | tee bind.conf template.conf >ldap.conf
printf '%s\n' 'auth_bind = yes' 'pass_attrs = mail=user' >>bind.conf
printf '%s\n' 'auth_bind = yes' 'auth_bind_userdn = uid=%n,o=mail' >>template.conf
cat >>ldap.conf <<END
default_pass_scheme = PLAIN
pass_attrs = userPassword=password
user_filter = (mail=%u)
user_attrs = =home=$PWD/store/%d/%n, =uid=5000, =gid=5000
iterate_filter = (mail=*)
iterate_attrs = mail=user
END
cat >auth.lua <<END
local function find(request, kind, fields)
  local file = io.open("$PWD/example.org/passwd")
  local line = file and file:read()
  if file then file:close() end
  if not line then return dovecot.auth[kind .. "_RESULT_INTERNAL_FAILURE"], "no file" end
  if line:find(request.user .. ":", 1, true) ~= 1 then return dovecot.auth[kind .. "_RESULT_USER_UNKNOWN"], "unknown" end
  return dovecot.auth[kind .. "_RESULT_OK"], fields
end
function auth_passdb_lookup(request) return find(request, "PASSDB", {password = "{PLAIN}pw"}) end
function auth_userdb_lookup(request) return find(request, "USERDB", {uid = "5000", gid = "5000", home = "$PWD/store/example.org/ann"}) end
function auth_userdb_iterate() return {"ann@example.org"} end
END`

// site is a Dovecot with one setup, and with a database that it can lose.
type site struct {
	*checkedDovecot
	user          string
	cable         *cable
	lose, restore func()
}

func startSite(t *testing.T, s userSetup) *site {
	d := &site{checkedDovecot: newCheckedDovecot(t), user: ann}
	config, host := imapAtASocket(), ""
	switch s.source {
	case inFiles:
		d.lose = func() { d.sh("cd example.org; mv passwd away; install -m 0 /dev/null passwd") }
		d.restore = func() { d.sh("cd example.org; echo >>away; mv away passwd") } // with its old size and time, Dovecot would not read it
	case inSystem:
		d.user = "ann"
		d.lose = func() { d.sh("cp /etc/shadow away; : >/etc/shadow") }
		d.restore = func() { d.sh("cat away >/etc/shadow") }
	case inMariaDB:
		d.cable = newCable(t, "3306")
		config += pick("", "sql_driver = mysql\nmysql "+d.cable.host+" {\nuser = mail\npassword = mail\ndbname = mail\n}\n")
	case inLDAP:
		d.cable = newCable(t, "389")
		config += pick("", "ldap_uris = ldap://"+d.cable.host+"\nldap_base = o=mail\n")
	}
	if d.cable != nil {
		host, d.lose, d.restore = d.cable.host, d.cable.cut, d.cable.plug
	}
	d.sh("HOST=" + host + "\n" + setupFiles)
	d.start(config + s.config)
	return d
}

func (d *site) logsIn() bool { return d.doveadm("auth", "test", d.user, "pw").Run() == nil }

// watch runs all parts side by side for a time, as an agent does. It returns each part's last result.
func (d *site) watch(length time.Duration, attempt checkpart.Attempt) map[string]result {
	var running sync.WaitGroup
	var mu sync.Mutex
	last, end := map[string]result{}, time.Now().Add(length)
	for _, p := range d.parts {
		if p.Try == nil {
			continue
		}
		running.Go(func() {
			for {
				r := resultOf(d.try(p.Name, attempt))
				mu.Lock()
				last[p.Name] = r
				mu.Unlock()
				if time.Until(end) < p.Interval {
					return
				}
				time.Sleep(p.Interval) // the pace of the agent
			}
		})
	}
	running.Wait()
	return last
}

func TestEachUsualSetupIsJudgedRightOrNotAtAll(t *testing.T) {
	require.Long(t)
	if besideServers(t, "") {
		tryUsualSetups(t)
	}
}

func TestEachUsualSetupIsJudgedRightOrNotAtAllWithDovecot24(t *testing.T) {
	require.Long(t)
	if besideServers(t, "trixie") {
		tryUsualSetups(t)
	}
}

func tryUsualSetups(t *testing.T) {
	const layout = "%-30v %-12v %-16v %-12v %-25v %v\n"
	setups := usualSetups()
	rows := make([]string, len(setups))
	t.Cleanup(func() {
		head := fmt.Sprintf(layout, "setup", checkpart.UserLookup, checkpart.PasswordLookup, checkpart.StoreWrite, "without its database", "passes again after")
		t.Logf("\n%s%s", head, strings.Join(rows, ""))
	})
	for i, s := range setups {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			d := startSite(t, s)
			got := d.whileLoginsWork(s)
			lost, recovery := d.withoutDatabase(s)
			rows[i] = fmt.Sprintf(layout, s.name, got[checkpart.UserLookup], got[checkpart.PasswordLookup], got[checkpart.StoreWrite],
				lost, recovery.Round(100*time.Millisecond))
		})
	}
}

func (d *site) whileLoginsWork(s userSetup) map[string]result {
	d.session(d.user)
	d.watch(0, checkpart.Attempt{}) // it finds the store
	got := d.watch(0, checkpart.Attempt{})
	if got[checkpart.UserLookup] != s.users || got[checkpart.PasswordLookup] != s.passwords {
		d.t.Errorf("while logins work: %v", got)
	}
	for _, results := range []map[string]result{got, d.watch(0, checkpart.Attempt{Observes: true})} {
		for part, r := range results {
			if r != passes && r != partly && r != notTried {
				d.t.Errorf("while logins work, %s: %s", part, r)
			}
		}
	}
	d.mustNotLog(errorLine)
	return got
}

// withoutDatabase returns what the check makes of an outage, and how long it needs to pass after it.
func (d *site) withoutDatabase(s userSetup) (verdict string, recovery time.Duration) {
	d.lose()
	got := d.watch(outage, checkpart.Attempt{})
	running := d.parts
	d.restartAgent() // as `roster agent check` does
	once := d.watch(0, checkpart.Attempt{})
	d.parts = running
	d.restore()

	anyLookup := func(results map[string]result, r result) bool {
		return results[checkpart.UserLookup] == r || results[checkpart.PasswordLookup] == r
	}
	switch {
	case anyLookup(got, fails):
		verdict = "fails"
	case anyLookup(got, unclear):
		verdict = "has no result"
	default:
		verdict = "says that it cannot tell"
	}
	asksIt := s.source != inSystem && (s.users == passes || s.passwords == passes)
	for _, results := range []map[string]result{got, once} {
		// The file of the only known domain may be that of one customer.
		noticed := anyLookup(results, fails) || anyLookup(results, unclear) && strings.Contains(s.config, "$PWD/%")
		admits := results[checkpart.PasswordLookup] == notTried
		if noticed != asksIt || !noticed && !admits || results[checkpart.StoreRead] == fails {
			d.t.Errorf("without the database: %v", results)
		}
	}

	back := time.Now()
	await.True(d.t, 2*time.Minute, "the check passes again", func() bool {
		got := d.watch(0, checkpart.Attempt{})
		return got[checkpart.UserLookup] == s.users && got[checkpart.PasswordLookup] == s.passwords
	})
	recovery = time.Since(back)
	await.True(d.t, time.Minute, "logins work again", d.logsIn)
	d.mustNotLog(crashLine)

	// This comes last, since a login without MariaDB crashes Dovecot 2.4.1 by itself.
	d.lose()
	await.True(d.t, time.Minute, "logins fail without the database", func() bool { return !d.logsIn() })
	d.restore()
	return verdict, recovery
}

func TestALookupEndsWhenTheConfigNoLongerAllowsIt(t *testing.T) {
	require.Real(t)
	t.Parallel()
	d := startSite(t, usualSetups()[0])
	d.gives(checkpart.UserLookup, checkpart.Attempt{}, nil)
	d.gives(checkpart.StoreWrite, checkpart.Attempt{}, nil)

	d.configure(imapAtASocket() + passwdFile("passdb", "$PWD/example.org/passwd") + block("userdb", "prefetch", "", ""))
	d.sh("doveadm -c $PWD/dovecot.conf reload")
	d.expect(checkpart.UserLookup, notTried)
	d.expect(checkpart.StoreWrite, passes)
	d.mustNotLog(errorLine)
}

// checkOnceIn names the folder of a Dovecot that this program checks once, as `roster agent check` does.
const checkOnceIn = "ROSTER_TEST_CHECK_ONCE"

func TestMain(m *testing.M) {
	dir := os.Getenv(checkOnceIn)
	if dir == "" {
		os.Exit(m.Run())
	}
	for _, p := range partsOf(dir) {
		if p.Name == checkpart.UserLookup {
			ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
			fmt.Print(resultOf(p.Try(ctx, checkpart.Attempt{})))
			cancel()
		}
	}
}

// expectOfProcess demands a result of user-lookup from a new process of some account.
func (d *checkedDovecot) expectOfProcess(uid uint32, want result) {
	d.t.Helper()
	d.sh(fmt.Sprintf("install /proc/%d/exe program", os.Getpid()))
	once := exec.Command(d.dir + "/program")
	once.Dir, once.Env = d.dir, append(os.Environ(), checkOnceIn+"="+d.dir)
	once.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uid, Gid: uid}}
	if out, err := once.Output(); err != nil || result(out) != want {
		d.t.Errorf("a check by the account %d: %s (%v), want: %s", uid, out, err, want)
	}
}

func TestAnAgentWithoutRootAsksOnlyWhatDovecotTellsIt(t *testing.T) {
	require.Real(t)
	files := usualSetups()[0]
	anyName := block("userdb", "static", "args = uid=5000 gid=5000 allow_all_users=yes", "allow_all_users = yes")
	for more, want := range map[string]result{"": passes, anyName: notTried} {
		d := startSite(t, userSetup{config: files.config + more})
		d.gives(checkpart.UserLookup, checkpart.Attempt{}, nil)
		d.expectOfProcess(65534, want)
		d.mustNotLog(errorLine)
	}
}

// The auth process of 2.4.1 crashes if a client has left before its answer.
func TestALockedDatabaseCrashesNoProcessOfDovecot24(t *testing.T) {
	require.Long(t)
	if !besideServers(t, "trixie") {
		return
	}
	setups := usualSetups()
	d := startSite(t, setups[slices.IndexFunc(setups, func(s userSetup) bool { return s.name == "SQL" })])
	d.gives(checkpart.StoreWrite, checkpart.Attempt{}, nil)

	d.cable.held.Lock()
	d.sh("echo >>dovecot.conf") // the store's check then looks its user up
	d.expect(checkpart.StoreRead, passes)
	d.expectOfProcess(0, fails)
	d.cable.held.Unlock()

	d.gives(checkpart.UserLookup, checkpart.Attempt{}, nil)
	d.watch(2*lookupInterval, checkpart.Attempt{})
	d.mustNotLog(crashLine)
}
