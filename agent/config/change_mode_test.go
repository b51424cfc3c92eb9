package config

import (
	"errors"
	"testing"

	"roster/integration/rig/discovertest"
	"roster/integration/rig/require"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func TestTheGateIsUsedWhereItCanRefuseClients(t *testing.T) {
	noGate := errors.New("nft is not installed")
	for _, c := range []struct {
		host string
		gate error
		want v1.ChangeMode
	}{
		{"10.0.0.11", nil, v1.ChangeMode_CHANGE_MODE_GATE},
		{"mail-1.example.test", nil, v1.ChangeMode_CHANGE_MODE_GATE},
		{"10.0.0.11", noGate, v1.ChangeMode_CHANGE_MODE_RESTART},
		{"127.0.0.1", nil, v1.ChangeMode_CHANGE_MODE_RESTART},
	} {
		at := []*filev1.EndpointConfig{{Host: c.host, Port: 143}}
		config := Config{Daemons: []*filev1.DaemonConfig{{
			Name: "mail", Driver: "process", Process: &filev1.ProcessConfig{Argv: []string{"mail"}},
			Services: []*filev1.ServiceConfig{{Name: "imap", Endpoints: at}, {Name: "pop3", Endpoints: at}},
		}}}
		modes, err := config.changeModes(func() error { return c.gate })
		if err != nil || modes["mail"].ChangeMode != c.want {
			t.Errorf("%s, %v: %v, %v; want %s", c.host, c.gate, modes, err, c.want)
		}
	}
}

func TestWhetherAReloadEndsSessionsIsReadFromTheDaemonsOwnFile(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	for value, refused := range map[string]bool{"yes": true, "no": false} {
		file := discovertest.Write(t, t.TempDir(), "dovecot.conf", "ssl = no\nshutdown_clients = "+value)
		d := &filev1.DaemonConfig{Preset: "dovecot", Process: &filev1.ProcessConfig{Argv: []string{"dovecot", "-F", "-c", file}}}
		live := map[string]ChosenMode{"dovecot": {ChangeMode: v1.ChangeMode_CHANGE_MODE_LIVE}}
		if err := (Config{Daemons: []*filev1.DaemonConfig{d}}).checkReloads(live); (err != nil) != refused {
			t.Errorf("%s: %v", value, err)
		}
	}
}
