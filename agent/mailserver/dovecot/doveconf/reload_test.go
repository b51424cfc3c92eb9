package doveconf

import "testing"

func TestEitherNameOfTheSettingKeepsSessionsInAReload(t *testing.T) {
	for printed, want := range map[string]string{
		"shutdown_clients = no":                       "",
		"shutdown_clients = yes":                      "shutdown_clients = no",
		"service_shutdown_clients_timeout = infinite": "",
		"service_shutdown_clients_timeout = 0":        "service_shutdown_clients_timeout = infinite",
		"service_shutdown_clients_timeout = 4 hours":  "service_shutdown_clients_timeout = infinite",
	} {
		if got := MissingToKeepSessions(Parse(printed)); got != want {
			t.Errorf("%s: it asks for %q", printed, got)
		}
	}
}
