package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"roster/client/identity"
	"roster/cmd/internal/announce"
	"roster/internal/slice"
	"roster/proto/pause"
)

// nodesReadyWithin is how long a new balancer waits for nodes that neither become ready nor say why.
const nodesReadyWithin = 2 * time.Minute

// awaitNodes makes this balancer known, and waits until each node is ready for it or has said why not. It returns
// the nodes at which the balancer would lose clients.
func awaitNodes(ctx context.Context, sh *shell, token identity.Token, name string) (refusing []string, _ error) {
	if token.Role != identity.Balancer {
		sh.printLine("With a viewer's token, the nodes do not learn this host's address. `roster token create balancer` does that.")
		return nil, nil
	}
	link, err := renderUnit.open(sh, token)
	if err != nil {
		return nil, err
	}
	defer link.Close()
	var unready []announce.Unready
	var shown []string
	for end := time.Now().Add(nodesReadyWithin); time.Now().Before(end); pause.For(ctx, time.Second) {
		result, err := announce.ThisHost().Announce(ctx, link)
		if err != nil {
			return nil, fmt.Errorf("tell the members this host's address: %w", err)
		}
		if !result.Trusted {
			return nil, renderUnit.untrusted("roster endpoint forget " + name)
		}
		unready = result.Unready()
		awaited := nodesOf(unready, func(u announce.Unready) bool { return u.Obstacle == "" })
		if len(awaited) == 0 {
			break
		}
		if !slices.Equal(awaited, shown) {
			sh.printLine("Waiting until these nodes take the PROXY header from %s: %s", strings.Join(result.Addresses, ", "), strings.Join(awaited, ", "))
		}
		shown = awaited
	}
	for _, u := range unready {
		if u.Obstacle == "" {
			u.Obstacle = "its agent has not answered in time"
		}
		say(sh.err, "note: %s on %s is not ready for this balancer: %s", u.Daemon, u.Node, u.Obstacle)
	}
	return nodesOf(unready, func(u announce.Unready) bool { return u.LosesClients }), nil
}

func nodesOf(all []announce.Unready, matches func(announce.Unready) bool) []string {
	nodes := slice.Map(slice.Filter(all, matches), func(u announce.Unready) string { return u.Node })
	slices.Sort(nodes)
	return slices.Compact(nodes)
}
