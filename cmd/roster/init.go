package main

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"roster/client/identity"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/internal/thishost"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
	"roster/server/trust/authority"
)

// defaultData is the data folder of a member, as packages create it.
const defaultData = connect.DefaultData

// memberFlags has the data folder, the name and the addresses of a new member.
type memberFlags struct {
	dir, name, raftAddress, address string
	// replace is the member that a joining member replaces, or empty.
	replace string
	// start is true if the command also starts the member's unit.
	start bool
}

func (p *memberFlags) addDataTo(cmd *cobra.Command) {
	cmd.Flags().StringVar(&p.dir, "data", defaultData, "`folder` for the member's data")
	must(cmd.MarkFlagDirname("data"))
}

func (p *memberFlags) addTo(cmd *cobra.Command) {
	p.addDataTo(cmd)
	cmd.Flags().StringVar(&p.name, "name", "", "`name` of the member")
	cmd.Flags().StringVar(&p.address, "address", connect.DefaultMember, "`host:port` at which agents and clients reach the member")
	cmd.Flags().StringVar(&p.raftAddress, "raft-address", "127.0.0.1:7400", "`host:port` at which other members reach the member")
}

// validate returns all mistakes at once.
func (p *memberFlags) validate() error {
	var faults []error
	if p.dir == "" {
		faults = append(faults, exit.Usagef("the data folder is missing: name it with --data"))
	}
	if p.name == "" {
		faults = append(faults, exit.Usagef("the member has no name: give it one with --name"))
	} else {
		faults = append(faults, identity.ValidateName(p.name))
	}
	for _, flag := range [][2]string{{"--address", p.address}, {"--raft-address", p.raftAddress}} {
		if err := hostport.Check(flag[1]); err != nil {
			faults = append(faults, fmt.Errorf("%s %w", flag[0], err))
		}
	}
	if p.address == p.raftAddress {
		faults = append(faults, exit.Usagef("--address and --raft-address are both %s: they are two ports", p.address))
	}
	return errors.Join(faults...)
}

// local reports whether only this machine can reach the member.
func (p *memberFlags) local() bool {
	return hostport.IsLoopback(p.address) && hostport.IsLoopback(p.raftAddress)
}

// certificatesFrom returns the step that writes the files of an authority to the member's
// data folder.
func (p *memberFlags) certificatesFrom(first *authority.First) raftnode.Certificates {
	return raftnode.Certificates{Write: func(revokedAt func(string) time.Time) error {
		return first.Write(p.dir, p.name, revokedAt, authority.Hosts(p.address, p.raftAddress)...)
	}}
}

// firstCertificates returns where the first member of a new cluster gets its certificate. external are the
// files that flags or variables name.
func (p *memberFlags) firstCertificates(cluster string, validity time.Duration, external identity.Files, without bool) (none raftnode.Certificates, _ error) {
	switch {
	case without && !p.local():
		return none, exit.Usagef("--no-certificates works only with loopback addresses; fix: leave out that flag")
	case without && !external.IsZero():
		return none, exit.Usagef("--no-certificates is given together with a certificate; fix: leave out --ca, --cert and --key, and unset their variables")
	case without:
		return none, nil
	case !external.IsZero():
		return raftnode.Certificates{External: true}, checkKeyIsPrivate(external)
	}
	if old := identity.In(p.dir); old.Exist() && raftnode.CheckUnused(p.dir) == nil {
		return none, fmt.Errorf("init: %s exists already, and would be overwritten\n  fix: name another folder with --data, or move this one away", old.Cert)
	}
	first, err := authority.NewFirst(cluster, validity)
	if err != nil {
		return none, fmt.Errorf("init: %w", err)
	}
	return p.certificatesFrom(first), nil
}

// checkKeyIsPrivate returns an error if every account of the host could act as the new member.
func checkKeyIsPrivate(member identity.Files) error {
	if thishost.ReadableByAll(member.Key) {
		return fmt.Errorf("every account on this host can read the secret key %[1]s\n  fix: chmod o= %[1]s", member.Key)
	}
	return nil
}

// initFlags has the flags of `roster init`.
type initFlags struct {
	place    memberFlags
	agent    memberAgent
	cluster  string
	timing   timingFlags
	without  bool
	validity time.Duration
}

func newInit(sh *shell) *cobra.Command {
	var f initFlags
	cmd := &cobra.Command{
		Use:   "init --cluster NAME",
		Short: "Create a new cluster with its first member",
		Long: `Create a new cluster with its first member. Run this command only once for each cluster, on the
host of the first member. It does these steps:

1. It creates the member's data folder.
2. It creates the cluster's own certificate authority, and an admin certificate for you.
3. With --start, it starts the member with systemd, and waits for at most 2 minutes or
   --timeout. It then prints the commands with which other members and agents can join within
   one hour.

Without --start, start the member yourself with "roster server". To add more members, run
"roster join" on their hosts.

` + addressHelp + `

` + agentHelp + `

The command skips step 2 if you give the files of an external authority, with --ca, --cert and
--key. It also does that with --no-certificates, whose member listens only on loopback.

--profile says how long the members wait for each other. All members use the same profile:

    lan      the members are in one region
    wan      the members are in several regions; also set --round-trip
    relaxed  the members' hosts are often overloaded`,
		Example: `  roster init --cluster mail --start --agent
  roster init --cluster mail --name m1 --address m1.example.net`,
	}
	f.place.addOptionalTo(cmd)
	cmd.Flags().BoolVar(&f.place.start, "start", false, "enable and start the member's unit, wait until it leads, and print the commands for other hosts")
	cmd.Flags().StringVar(&f.cluster, "cluster", "", "`name` of the cluster")
	cmd.Flags().Bool("own-authority", false, "create the cluster's own certificate authority; this is the default")
	cmd.Flags().BoolVar(&f.without, "no-certificates", false, "use no certificates, for a trial; every account on this host is then an admin")
	exclude(cmd, "no-certificates", "own-authority")
	exclude(cmd, "no-certificates", "start")
	cmd.Flags().DurationVar(&f.validity, "certificate-validity", authority.Validity, "certificates are valid for this `duration`; Roster renews them after two thirds of that time")
	f.timing.addTo(cmd, "lan", "timing `profile`: lan, wan or relaxed")
	f.agent.addTo(cmd, sh)

	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		profile, err := f.timing.parse(cmd)
		named := identity.ValidateCluster(f.cluster)
		if f.cluster == "" {
			named = exit.Usagef("the cluster has no name: give it one with --cluster")
		}
		chosen := f.place.address != "" || f.place.raftAddress != ""
		placed := f.place.fillFromHost(cmd.Context(), nil, f.without)
		if placed == nil {
			placed = f.place.validate()
		}
		if err := errors.Join(named, placed, f.agent.check(f.place), sh.connect.Validate(), err); err != nil {
			return err
		}
		if err := cmp.Or(f.place.checkUnit(cmd.Context(), sh), f.place.checkPorts()); err != nil {
			return err
		}
		if f.place.start {
			return f.createAndStart(cmd.Context(), sh, profile, chosen)
		}
		made, err := f.create(sh, profile)
		if err != nil {
			return err
		}
		return f.printSteps(sh, made)
	}
	return cmd
}

// create writes the data folder of the first member.
func (f *initFlags) create(sh *shell, profile v1.TimingProfile) (made raftnode.Identity, _ error) {
	place := f.place
	certificates, err := place.firstCertificates(f.cluster, f.validity, sh.connect.Files, f.without)
	if err != nil {
		return made, err
	}
	made, err = raftnode.InitWith(place.dir, raftnode.InitOptions{
		ClusterName: f.cluster, MemberName: place.name, RaftAddress: place.raftAddress, Address: place.address,
		Profile: profile, RoundTripMS: f.timing.roundTrip,
	}, certificates)
	if err == nil {
		err = keepOwner(place.dir)
	}
	if err != nil {
		return made, fmt.Errorf("init: %w", err)
	}
	sh.printLine("Cluster %s (%s) has its first member, %s (%s), at %s.\n", made.ClusterName, made.ClusterID, made.Name, made.ID, made.Address)
	sh.noteLoopback(place.address, place.raftAddress)
	return made, nil
}

// printSteps says how to start the first member, and how to add others.
func (f *initFlags) printSteps(sh *shell, made raftnode.Identity) error {
	if err := sh.printData(memberFolder(f.place.dir, made)); err != nil {
		return err
	}
	if !f.without && sh.connect.Files.IsZero() {
		return sh.printOwnSteps(f.place.dir, made, f.place.local())
	}
	given := serverFlags(sh.connect.Files, made.Name)
	sh.printLine("Start it:            %s", startCommand(f.place.dir, given))
	if given != "" {
		given = " --ca " + sh.connect.Files.CA + " --cert member-NAME.pem --key member-NAME-key.pem"
	}
	sh.printLine("Let others join it:  roster join --member %s --data DIR --name NAME --address HOST:PORT --raft-address HOST:PORT%s", made.Address, given)
	return nil
}
