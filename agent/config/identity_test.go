package config

import (
	"strings"
	"testing"

	filev1 "roster/proto/roster/file/v1"
)

func TestANewConfigNamesTheKeyOfEachMistake(t *testing.T) {
	const daemon = "daemons: [{driver: external, storage: s, services: [{name: smtp-outbound, endpoints: [{host: a, port: 1, tls: implicit}]}], "
	for text, want := range map[string]string{
		"region: eu/x":                                 "region",
		"fence: [power-off, mail-1]":                   "fence",
		daemon + "peer_address: 10.0.0.1:7430}]":       "daemons.0.peer_address",
		daemon + "key_file: k}]":                       "daemons.0.key_file",
		daemon + "certificate_name: a b}]":             "daemons.0.certificate_name",
		daemon + "reload: [x]}]":                       "daemons.0.reload",
		daemon + "reload_certificate: true}]":          "daemons.0.reload_certificate",
		daemon + "sender: {addresses: [10.0.0.0/8]}}]": "daemons.0.sender.addresses.0",
		daemon + "sender: {helo: a b}}]":               "daemons.0.sender.helo",

		"fence_test: [x, '{node}']":                               "fence_test",
		"fence: [x, '{node}']\nfence_test: [y]":                   "fence_test",
		"fence: [x, '{node}']\nfence_test: [x, '{node}', status]": "fence_test",
		"fence: [x, '{node}']\nfence_timeout: 1h":                 "fence_timeout",
		"fence_timeout: 5m":                                       "fence_timeout",
		"protect_peer_ports: true":                                "protect_peer_ports",
	} {
		raw := &filev1.AgentConfig{}
		configFile.Read("agent.yaml", []byte("node: n\n"+text), raw)
		if got := findingsOfNew(raw); len(got) != 1 || strings.Join(got[0].Path, ".") != want {
			t.Errorf("%s: %v", text, got)
		}
	}
}
