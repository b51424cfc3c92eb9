package postfix

import (
	"bufio"
	"errors"
	"net"
	"path/filepath"
	"slices"
	"testing"

	"roster/agent/health/check"
	"roster/integration/rig/discovertest"
	"roster/integration/rig/require"
	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
)

func TestOnlyTheTablesThatAPortUsesMustAnswer(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	for name, c := range map[string]struct {
		main, options string
		want          error
	}{
		"no table":            {"", "", checkpart.ErrNotTried},
		"no match":            {"virtual_alias_maps = inline:{a=b, { c = d }} inline:{e=f},", "", nil},
		"an error":            {"virtual_alias_maps = fail:lost", "", check.ErrUnhealthy},
		"a missing file":      {"canonical_maps = hash:/nowhere/table", "", check.ErrUnhealthy},
		"after a match":       {"canonical_maps = static:a\nvirtual_mailbox_maps = static:b fail:lost", "", check.ErrUnhealthy},
		"only at other ports": {"virtual_alias_maps = fail:lost", "-o virtual_alias_maps=static:a", nil},
		"unused logins":       {"smtpd_sender_login_maps = fail:lost", "", checkpart.ErrNotTried},
		"a lost SQL server":   {"transport_maps = static:a proxy:pgsql:/nowhere/table.cf", "", check.ErrUnhealthy},
		"used logins":         {"smtpd_sender_login_maps = fail:lost", "-o smtpd_sender_restrictions=reject_sender_login_mismatch", check.ErrUnhealthy},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel() // Postfix's tools wait for a new main.cf
			dir := t.TempDir()
			discovertest.Write(t, dir, "main.cf", "myhostname = mail.example.test\n"+c.main)
			discovertest.Write(t, dir, "master.cf", "587 inet n - n - - smtpd "+c.options)
			if got := instanceIn(dir).askTables(t.Context(), []*v1.Endpoint{{Port: 587}}); !errors.Is(got, c.want) {
				t.Errorf("%v, want %v", got, c.want)
			}
		})
	}
}

func TestASocketIsFoundWhereTheDaemonsOfPostfixFindIt(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	queue := t.TempDir()
	l, err := net.Listen("unix", filepath.Join(queue, "srs"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			_, _ = bufio.NewReader(conn).ReadString(',')
			_, _ = conn.Write([]byte("9:NOTFOUND ,"))
			_ = conn.Close()
		}
	}()
	for path, want := range map[string]error{"srs": nil, "/srs": nil, queue + "/srs": nil, "other": check.ErrUnhealthy} {
		dir := t.TempDir()
		discovertest.Write(t, dir, "main.cf", "queue_directory = "+queue+"\nsender_canonical_maps = socketmap:unix:"+path+":forward")
		discovertest.Write(t, dir, "master.cf", "587 inet n - y - - smtpd")
		if got := instanceIn(dir).askTables(t.Context(), []*v1.Endpoint{{Port: 587}}); !errors.Is(got, want) {
			t.Errorf("%s: %v, want %v", path, got, want)
		}
	}
}

func TestOnlyTablesInSQLAreAskedBesideTheProxy(t *testing.T) {
	others, proxied := takeProxiedSQL([]string{"proxy:mysql:/a.cf, proxy:pgsql:/b.cf", "proxy:ldap:/c.cf pipemap:{proxy:mysql:/d.cf, mysql:/e.cf}"})
	if !slices.Equal(others, []string{"proxy:ldap:/c.cf pipemap:{static:unused, mysql:/e.cf}"}) {
		t.Error(others)
	}
	if !slices.Equal(proxied, []string{"mysql:/a.cf", "pgsql:/b.cf", "mysql:/d.cf"}) {
		t.Error(proxied)
	}
}
