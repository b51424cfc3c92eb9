package main

import (
	"errors"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"roster/client/identity"
	"roster/cmd/internal/exit"
	v1 "roster/proto/roster/v1"
	"roster/server"
	"roster/server/raftnode"
)

func newServer(sh *shell) *cobra.Command {
	var config server.Config
	var logging logFlags
	var timing timingFlags
	cmd := &cobra.Command{
		Use:   "server [--data FOLDER]",
		Short: "Run a member of the cluster",
		Long: `Run the member that "roster init" or "roster join" created on this host. If you stop the
leader, it first makes another member the leader.

The member renews its certificate by itself. If the cluster uses an external certificate
authority, give --ca, --cert and --key. A member without a certificate accepts only connections
from its own host.

If the member has new addresses, give them once with --address and --raft-address. The member
stores them, and tells the other members.

The schema is the format of the data that the members store. When all members run a new version
of Roster, the cluster moves to that version's schema. After that, you cannot go back to the
old version. If you may need to go back, give --max-schema with the cluster's current schema.
See docs/operate/upgrades.md.`,
		Example: `  roster server --data /var/lib/roster/member
  roster server --data /var/lib/roster/member \
    --ca ca.pem --cert member-m1.pem --key member-m1-key.pem`,
	}
	cmd.Flags().StringVar(&config.Dir, "data", defaultData, "data `folder` of the member")
	cmd.Flags().StringVar(&config.Listen, "listen", "", "`address` to listen on for agents and clients (default: the member's address)")
	cmd.Flags().StringVar(&config.RaftListen, "raft-listen", "", "`address` to listen on for other members (default: the member's raft address)")
	cmd.Flags().StringVar(&config.Address, "address", "", "new `host:port` at which agents and clients reach the member (default: as before)")
	cmd.Flags().StringVar(&config.RaftAddress, "raft-address", "", "new `host:port` at which other members reach the member (default: as before)")
	cmd.Flags().StringVar(&config.HTTPListen, "http-listen", "", "`address` to listen on for JSON over HTTP, metrics and health checks (default: what the other members had when this one joined)")
	cmd.Flags().DurationVar(&config.Heartbeat, "heartbeat", 2*time.Second, "`duration` between two reports of an agent; use the same value on all members")
	cmd.Flags().Uint32Var(&config.MaxSchema, "max-schema", 0, "keep the cluster at or below this schema `number`, so that you can go back to the older version (default: no limit)")
	addDNSFlags(cmd, &config.DNS)
	must(cmd.MarkFlagDirname("data"))
	timing.addTo(cmd, "", "timing `profile` (lan, wan or relaxed), instead of the one from \"roster init\"; use the same one on all members")
	logging.addTo(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		logger, err := logging.logger(sh.err)
		// The variables ROSTER_CERT and so on name an operator's certificate. They count only
		// if the member has none of its own.
		if cmd.Flags().Changed("cert") || !identity.In(config.Dir).Exist() {
			config.TLS = sh.connect.Files
			err = errors.Join(err, sh.connect.Validate())
		}
		if cmd.Flags().Changed("max-schema") && config.MaxSchema == 0 {
			err = errors.Join(err, exit.Usagef("--max-schema must be at least 1; fix: give the cluster's schema, which `roster status -o json` shows"))
		}
		if err != nil {
			return err
		}
		// Log rotation and a closed terminal send SIGHUP. There is nothing to reload: the
		// member reads new certificates without it.
		signal.Ignore(syscall.SIGHUP)
		if config.Profile, err = timing.parse(cmd); err != nil {
			return err
		}
		config.RoundTripMS = timing.roundTrip
		config.Version, config.Logger = buildVersion(), logger
		member, err := server.New(config)
		if err != nil {
			return withPermanentExitCode(err)
		}
		logger.Info("member listens", "address", member.Address(), "http", member.HTTPAddress(), "dns", member.DNSAddress(), "member", member.ID())
		defer notifyWhenReady(member.Started(), logger)()
		return withPermanentExitCode(member.Run(cmd.Context()))
	}
	return cmd
}

// withPermanentExitCode gives an error its own exit code if another start cannot help.
func withPermanentExitCode(err error) error {
	if errors.Is(err, raftnode.ErrRemoved) || errors.Is(err, raftnode.ErrMajorityAlive) {
		return exit.With(exit.Over, err)
	}
	return err
}

// addDNSFlags adds the flags of a member's DNS port.
func addDNSFlags(cmd *cobra.Command, config *server.DNSConfig) {
	flags := cmd.Flags()
	flags.StringVar(&config.Listen, "dns-listen", "", "`address` to listen on for DNS, over UDP and TCP (default: none)")
	flags.StringSliceVar(&config.AllowTransfer, "dns-allow-transfer", nil, "IP addresses or `networks` that may transfer the DNS zone (default: any host with the key of --dns-tsig-key; no host if you do not give that flag)")
	flags.StringVar(&config.KeyFile, "dns-tsig-key", "", "`file` with the TSIG key that a zone transfer needs, as tsig-keygen writes it")
	flags.StringSliceVar(&config.Notify, "dns-notify", nil, "IP `addresses` of the name servers to tell when the zone changes")
}

// timingFlags choose the timeouts between members.
type timingFlags struct {
	profile   string
	roundTrip uint32
}

func (f *timingFlags) addTo(cmd *cobra.Command, profile, usage string) {
	cmd.Flags().StringVar(&f.profile, "profile", profile, usage)
	cmd.Flags().Uint32Var(&f.roundTrip, "round-trip", 0, "longest round trip between two members in `milliseconds`; only for the profile wan")
	offer(cmd, "profile", "lan", "wan", "relaxed")
}

// parse returns the profile. It is unspecified if the flags name none.
func (f *timingFlags) parse(cmd *cobra.Command) (profile v1.TimingProfile, err error) {
	if f.profile != "" {
		profile, err = raftnode.ParseProfile(f.profile)
	}
	if f.profile != "wan" && cmd.Flags().Changed("round-trip") {
		err = errors.Join(err, exit.Usagef("--round-trip is for --profile wan alone"))
	}
	return profile, err
}
