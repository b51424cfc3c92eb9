package main

import (
	"github.com/spf13/cobra"

	"roster/server"
)

// addDNSFlags adds the flags of a member's DNS port.
func addDNSFlags(cmd *cobra.Command, config *server.DNSConfig) {
	flags := cmd.Flags()
	flags.StringVar(&config.Listen, "dns-listen", "", "`address` to listen on for DNS, over UDP and TCP (default: none)")
	flags.StringSliceVar(&config.AllowTransfer, "dns-allow-transfer", nil, "IP addresses or `networks` that may transfer the zone (default: any that has the key, or none)")
	flags.StringVar(&config.KeyFile, "dns-tsig-key", "", "`file` with the TSIG key that a zone transfer needs, as tsig-keygen writes it")
	flags.StringSliceVar(&config.Notify, "dns-notify", nil, "IP `addresses` of the name servers to tell when the zone changes")
}
