package main

import (
	"context"
	"os"
	"path/filepath"

	"roster/agent/daemon/systemd"
	"roster/internal/samehost"
	"roster/proto/loopback"
)

// unitFolder is where Roster's packages install their units.
const unitFolder = "/usr/lib/systemd/system"

// hasUnit reports whether systemd runs, and has a unit of Roster's package.
func hasUnit(name string) bool {
	_, err := os.Stat(filepath.Join(unitFolder, name+".service"))
	return err == nil && systemd.Booted()
}

// startCommand returns the command that starts the member of a data folder. flags are its
// further flags, each after a space.
func startCommand(dir, flags string) string {
	switch abs, _ := filepath.Abs(dir); {
	case abs != defaultData || !hasUnit("roster-server"):
		return "roster server --data " + dir + flags
	case flags != "":
		return `put ROSTER_SERVER_FLAGS="` + flags[1:] + `" into /etc/roster/server.env, then run: systemctl enable --now roster-server`
	}
	return "systemctl enable --now roster-server"
}

// noteLoopback says what it means if addresses of a new member are loopback addresses.
func (sh *shell) noteLoopback(address, raftAddress string) {
	for _, one := range [][3]string{{"--address", address, raftAddress}, {"--raft-address", raftAddress, address}} {
		if loopback.Address(one[1]) && !loopback.Address(one[2]) {
			sh.printLine("Warning: %s is %s, a loopback address that no other host reaches.\n  fix: start the member once with another %[1]s", one[0], one[1])
		}
	}
	for _, one := range []string{address, raftAddress} {
		if ip, is := samehost.LoopbackName(context.Background(), one); is {
			sh.printLine("On this host, the name in %s is the loopback address %s, so the member listens on all addresses.\n"+
				"Other hosts must resolve that name to an address of this host.", one, ip)
			return
		}
	}
}
