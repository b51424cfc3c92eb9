package config

import (
	"strings"
	"testing"

	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func TestAPresetNeedsOnlyItsNameAndServices(t *testing.T) {
	for _, name := range PresetNames() {
		for _, booted := range []bool{true, false} {
			d := &filev1.DaemonConfig{
				Preset: name, Storage: "local",
				Services: []*filev1.ServiceConfig{{Name: "imap", Endpoints: []*filev1.EndpointConfig{{Host: "10.0.0.1", Port: 143}}}},
			}
			if !applyPreset(d, booted, configFile) {
				t.Fatalf("there is no preset %s", name)
			}
			if want := map[bool]string{true: DriverSystemd, false: DriverProcess}[booted]; d.GetDriver() != want || d.GetChangeMode() != v1.ChangeMode_CHANGE_MODE_GATE {
				t.Errorf("%s: %v", name, d)
			}
			cfg := Config{Node: "n", Dir: "d", Members: []string{"127.0.0.1:1"}, Daemons: []*filev1.DaemonConfig{d}}
			if err := cfg.Validate(); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func TestWhatTheOperatorWroteWinsOverThePreset(t *testing.T) {
	d := &filev1.DaemonConfig{Preset: "postfix", Name: "out", Check: &filev1.CheckConfig{User: "ann"}, Systemd: &filev1.SystemdConfig{Unit: "postfix@out.service"}}
	applyPreset(d, false, configFile)
	if s := d.GetSystemd(); d.GetName() != "out" || d.GetDriver() != DriverSystemd || s.GetUnit() != "postfix@out.service" || len(s.GetQueue()) == 0 || d.GetProcess() != nil || len(d.GetCheck().GetCommand()) > 0 {
		t.Fatalf("%v", d)
	}
	d = &filev1.DaemonConfig{Preset: "dovecot", Process: &filev1.ProcessConfig{Apply: []string{"/bin/true"}}}
	applyPreset(d, true, configFile)
	if d.GetDriver() != DriverProcess || d.GetChangeMode() != 0 || len(d.GetProcess().GetArgv()) == 0 {
		t.Fatalf("%v", d)
	}
}

func TestPostfixSendsMailAsLongAsItRuns(t *testing.T) {
	d := &filev1.DaemonConfig{Preset: "postfix", Services: []*filev1.ServiceConfig{
		{Name: "smtp-inbound", Endpoints: []*filev1.EndpointConfig{{Host: "10.0.0.1", Port: 25}}}, {Name: "smtp-outbound"},
	}}
	applyPreset(d, true, configFile)
	for _, c := range Claims(Config{Daemons: []*filev1.DaemonConfig{d}}, map[string]ChosenMode{"postfix": {ChangeMode: d.GetChangeMode()}}).GetServices() {
		if c.GetAlwaysOn() != (c.GetName() == "smtp-outbound") || !c.GetLocalQueue() {
			t.Errorf("%v", c)
		}
	}
}

func TestAPresetAsksWhereMailboxesAre(t *testing.T) {
	const file = `node: mail-1
dir: data
members: [127.0.0.1:7401]
daemons:
  - preset: dovecot
    services: [{name: imap, endpoints: [{host: 10.0.0.1, port: 143}]}]
`
	for _, c := range []struct{ from, to, want string }{
		{"", "", "storage: local"},
		{"dovecot", "dovcot", "did you mean dovecot?"},
		{"dovecot", "dovecot\n    storage: nfs-1", ""},
		{"dovecot", "cyrus", ""},
		{"dovecot\n    services: [{name: imap", "postfix\n    services: [{name: smtp-inbound", ""},
	} {
		_, err := parseConfig("agent.yaml", []byte(strings.Replace(file, c.from, c.to, 1)), nil)
		switch {
		case c.want == "" && err != nil:
			t.Errorf("%s: %v", c.to, err)
		case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
			t.Errorf("%s: %v", c.to, err)
		}
	}
}
