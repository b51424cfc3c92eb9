package main

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"roster/agent"
	"roster/client/identity"
	"roster/cmd/internal/exit"
	"roster/server/raftnode"
	"roster/server/trust/authority"
)

// agentHelp is a paragraph for each command with a memberAgent.
const agentHelp = `With --start and --agent, the host also becomes a node, as with "roster agent join --start". That
needs no token for agents. You can add the flags of that command, such as --storage.`

// ownTokenLifetime is for a token that a command creates and uses itself.
const ownTokenLifetime = 5 * time.Minute

// memberAgent makes the host of a new member a node too.
type memberAgent struct {
	wanted bool
	join   agentJoin
	// flags are those of `agent join`.
	flags []*pflag.Flag
}

// addTo must be called after the command has its flag --start.
func (a *memberAgent) addTo(cmd *cobra.Command, sh *shell) {
	cmd.Flags().BoolVar(&a.wanted, "agent", false, `with --start: also join this host as a node; takes the flags of "roster agent join"`)
	a.join = agentJoin{sh: sh}
	borrowed := &cobra.Command{}
	a.join.addTo(borrowed)
	borrowed.Flags().VisitAll(func(flag *pflag.Flag) {
		if cmd.Flags().Lookup(flag.Name) == nil {
			flag.Hidden = true
			cmd.Flags().AddFlag(flag)
			a.flags = append(a.flags, flag)
		}
	})
}

// check returns an error if the flags contradict each other.
func (a *memberAgent) check(place memberFlags) error {
	if a.wanted && !place.start {
		return exit.Usagef("--agent needs --start\n  fix: add --start, or run `roster agent join` later")
	}
	for _, flag := range a.flags {
		if flag.Changed && !a.wanted {
			return exit.Usagef("--%s is for the agent\n  fix: add --agent, or leave that flag out", flag.Name)
		}
	}
	return nil
}

// around runs startMember between the two halves of the agent's join. So the agent's questions and
// refusals come before anything changes in the cluster. joins is the cluster's name, or "" for a new one.
func (a *memberAgent) around(ctx context.Context, joins string, startMember func() (raftnode.Identity, error)) (member raftnode.Identity, err error) {
	if !a.wanted {
		return startMember()
	}
	if err := checkAgentIsFree(a.join.path, joins); err != nil {
		return member, err
	}
	a.join.start.wanted, a.join.repeatable = true, true
	started := false
	_, err = a.join.run(ctx, func() (identity.Token, error) {
		var failed error
		if member, failed = startMember(); failed != nil {
			return identity.Token{}, failed
		}
		started = true
		return a.createToken(ctx, member)
	})
	if err != nil && started {
		return member, fmt.Errorf("%w\n  The member runs. If the node has not joined, run `roster token create agent | roster agent join - --start`", err)
	}
	return member, err
}

// checkAgentIsFree returns an error if this host is a node of another cluster than joins.
func checkAgentIsFree(config, joins string) error {
	place, err := agent.ReadPlace(config)
	if err != nil {
		return nil //nolint:nilerr // the join writes a missing config, and reports a wrong one
	}
	if who, err := identity.In(place.Dir).Identity(); err == nil && who.Cluster != joins {
		return fmt.Errorf("this host is already a node of cluster %s\n  fix: leave out --agent, or stop the agent and move %s away", who.Cluster, place.Dir)
	}
	return nil
}

// createToken creates a token for one agent, as root on the member's host.
func (a *memberAgent) createToken(ctx context.Context, member raftnode.Identity) (identity.Token, error) {
	sh := a.join.sh
	sh.connect.Only(member.Address, identity.In(authority.RootFolder(defaultData)))
	link, err := sh.connect.Open()
	if err != nil {
		return identity.Token{}, err
	}
	defer link.Close()
	created, err := createToken(ctx, sh, link, identity.Agent, 1, ownTokenLifetime)
	if err != nil {
		return identity.Token{}, err
	}
	return identity.ParseToken(created.GetToken(), identity.Agent)
}
