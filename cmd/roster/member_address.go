package main

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"roster/cmd/internal/exit"
	"roster/internal/slice"
	"roster/internal/thishost"
	"roster/proto/english"
	"roster/proto/hostport"
	"roster/server/raftnode"
)

// The usual ports of a member.
const (
	apiPort  = "7401"
	raftPort = "7400"
)

// addressHelp is a paragraph for each command that calls fillFromHost.
const addressHelp = `The member gets the name of this host, and its IP address. If the host has several addresses,
the command takes the one that leads to the cluster, or else the one of the host's name. If that
decides nothing, it asks for --address.`

// addOptionalTo adds the flags for a command that calls fillFromHost.
func (p *memberFlags) addOptionalTo(cmd *cobra.Command) {
	p.addDataTo(cmd)
	cmd.Flags().StringVar(&p.name, "name", "", "`name` of the member (default: the host's name)")
	cmd.Flags().StringVar(&p.address, "address", "", "`host` or host:port at which agents and clients reach the member (default: the host's IP address, port "+apiPort+")")
	cmd.Flags().StringVar(&p.raftAddress, "raft-address", "", "`host` or host:port at which other members reach the member (default: the host of --address, port "+raftPort+")")
}

// fillFromHost completes the name and the addresses. peers are the members that this one joins.
// With onLoopback, the cluster is only for this machine.
func (p *memberFlags) fillFromHost(ctx context.Context, peers []string, onLoopback bool) error {
	if member, err := raftnode.Load(p.dir); err == nil { // the command is repeated
		p.name = cmp.Or(p.name, member.Name)
		if p.address == "" {
			p.address, p.raftAddress = member.Address, cmp.Or(p.raftAddress, member.RaftAddress)
		}
	}
	if name := shortHostName(); p.name == "" && name != "localhost" { // validate refuses an empty name
		p.name = name
	}
	host := hostOf(cmp.Or(p.address, p.raftAddress))
	switch {
	case p.address != "" || p.raftAddress != "":
	case onLoopback:
		host = "127.0.0.1"
	default:
		ip, err := onlyAddress(thishost.Look(ctx, peers).Candidates())
		if err != nil {
			return err
		}
		host = ip.String()
	}
	p.address = withPort(cmp.Or(p.address, host), apiPort)
	p.raftAddress = withPort(cmp.Or(p.raftAddress, host), raftPort)
	return nil
}

// onlyAddress returns an error unless there is exactly one candidate.
func onlyAddress(candidates []netip.Addr) (netip.Addr, error) {
	switch len(candidates) {
	case 0:
		return netip.Addr{}, exit.Usagef("this host has no address that other hosts can reach\n  fix: set up its network, or give --address 127.0.0.1 for a trial")
	case 1:
		return candidates[0], nil
	}
	choices := slice.Map(candidates, func(ip netip.Addr) string { return fmt.Sprint("--address ", ip) })
	return netip.Addr{}, exit.Usagef("this host has several addresses\n  fix: name the one that your other hosts reach, with %s", english.Or(choices))
}

// allOnLoopback reports whether only this machine reaches the members. No members stand for the default one.
func allOnLoopback(members []string) bool {
	return !slices.ContainsFunc(members, func(address string) bool { return !hostport.IsLoopback(address) })
}

// hostOf returns the host of an address with or without a port.
func hostOf(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return strings.Trim(address, "[]")
}

// withPort adds a port to a name, an IPv4 address, or an IPv6 address. It leaves other text for validate.
func withPort(address, port string) string {
	host := strings.Trim(address, "[]")
	if _, err := netip.ParseAddr(host); err != nil && strings.Contains(address, ":") {
		return address
	}
	return net.JoinHostPort(host, port)
}
