package main

import (
	"os"

	v1 "roster/proto/roster/v1"
	"roster/server/ports"
	"roster/server/raftnode"
)

// inheritPorts lets a new member serve HTTP and DNS as the other members do, and says so.
func inheritPorts(sh *shell, dir string, joining raftnode.Identity, members []*v1.Member) error {
	inherited := ports.Inherit(members, joining.Address, joining.Replaces)
	if inherited == nil {
		return nil
	}
	own, err := ports.Save(dir, inherited)
	if err != nil {
		return err
	}
	if listen := own.GetHttpListen(); listen != "" {
		sh.printProse("The member will serve HTTP at %s. If that address is new, add it to Prometheus.", ports.At(listen, joining.Address))
	}
	if listen := own.GetDnsListen(); listen != "" {
		sh.printProse("The member will serve DNS at %s. If that address is new, add it to your name servers.", ports.At(listen, joining.Address))
	}
	lacksKey := own.GetDnsKeyFile() != "" && len(inherited.GetSealedDnsKey()) == 0 && !fileExists(own.GetDnsKeyFile())
	if lacksKey {
		sh.printProse("Warning: it serves DNS only once it has the TSIG key.\n  fix: copy %s from another member, before you start this one", own.GetDnsKeyFile())
	}
	return nil
}

func fileExists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
