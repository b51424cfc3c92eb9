package config

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestAStalwartSectionBesideAnotherDriver(t *testing.T) {
	const login = "stalwart: {admin: a, password_file: p}"
	for daemon, valid := range map[string]bool{
		"driver: systemd, systemd: {unit: stalwart.service}, " + login:             true,
		"driver: exec, exec: {start: [a], stop: [b], status: [c]}, " + login:       true,
		"driver: external, " + login:                                               true,
		"driver: external":                                                         false, // nothing counts its queue
		"driver: external, stalwart: {admin: a}":                                   false,
		"driver: external, stalwart: {admin: a, password_file: p, user: stalwart}": false,
		"driver: builtin, " + login:                                                false,
	} {
		src := "node: n\ndir: d\nmembers: [127.0.0.1:7401]\ndaemons: [{" + daemon + ", storage: local, services: [{name: smtp-outbound}]}]"
		cfg, err := parseConfig("agent.yaml", []byte(src), nil)
		if (err == nil) != valid {
			t.Errorf("%s: %v", daemon, err)
		} else if valid && !Claims(cfg, nil).GetServices()[0].GetAlwaysOn() {
			t.Errorf("%s: smtp-outbound is not always on", daemon)
		}
	}
}

func TestAStalwartBesideAnotherDriverHasTasksOnlyIfItListsOne(t *testing.T) {
	modes := map[string]ChosenMode{"mail": {ChangeMode: v1.ChangeMode_CHANGE_MODE_GATE}}
	for more, isTask := range map[string]bool{"": false, ", {name: indexing}": true} {
		src := "node: n\ndir: d\nmembers: [127.0.0.1:7401]\ndaemons: [{name: mail, driver: external, storage: pg, " +
			"stalwart: {admin: a, password_file: p}, services: [{name: smtp-outbound}" + more + "]}]"
		cfg, err := parseConfig("agent.yaml", []byte(src), nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range Claims(cfg, modes).GetServices() {
			if c.GetTask() != isTask || c.GetAlwaysOn() != (c.GetName() == "smtp-outbound") {
				t.Errorf("with %q, a claim is %v", more, c)
			}
		}
	}
}
