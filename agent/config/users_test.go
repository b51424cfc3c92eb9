package config

import "testing"

func TestPeerPortsAreProtectedUnlessTheConfigSaysNo(t *testing.T) {
	const dovecot = "daemons: [{preset: dovecot, storage: nfs-1, services: [{name: imap, endpoints: [{host: 127.0.0.1, port: 143}]}]}]\n"
	for keys, want := range map[string]bool{dovecot: true, dovecot + "protect_peer_ports: false\n": false, "": false} {
		c, err := parseConfig("agent.yaml", []byte("node: mail-1\ndir: data\nmembers: [127.0.0.1:7401]\n"+keys), nil)
		if err != nil || c.Peers.ProtectPorts != want {
			t.Errorf("%q: %v, %v", keys, c.Peers.ProtectPorts, err)
		}
	}
}
