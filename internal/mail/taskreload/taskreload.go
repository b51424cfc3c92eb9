// Package taskreload says which changes make Stalwart reload its settings. A reload publishes all
// saved settings on all nodes, and fails if one of them is wrong. The package is pure, and must not
// know who asks.
package taskreload

import (
	"slices"

	"roster/internal/mail/background"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Fails is the code of an agent's warning that Stalwart refuses a reload.
const Fails = "STALWART_RELOAD_FAILS"

// Fixed is the code of an agent's warning that it cannot take the tasks from Stalwart.
const Fixed = "STALWART_TASKS_FIXED"

// Moves reports whether a service of a node starts and stops by a reload.
func Moves(n *v1.Node, service string) bool {
	return byReload(slice.Find(n.GetClaims().GetServices(), (*v1.ServiceClaim).GetName, service))
}

// Push has processes of its own instead.
func byReload(c *v1.ServiceClaim) bool { return c.GetTask() && c.GetName() != background.Push }

func hasTasks(n *v1.Node) bool { return slices.ContainsFunc(n.GetClaims().GetServices(), byReload) }

// NoticesOfMoves returns what an operator must know before some moves. A new process has all tasks,
// so the first service of a node may cause a reload too.
func NoticesOfMoves(nodes []*v1.Node, moves []*v1.Move) []*v1.Reason {
	withTasks := map[string]*v1.Node{}
	for _, n := range slice.Filter(nodes, hasTasks) {
		withTasks[n.GetId()] = n
	}
	return noticesIf(slices.ContainsFunc(moves, func(m *v1.Move) bool {
		n := withTasks[m.GetNode()]
		startsProcess := n != nil && len(n.GetAssignments()) == 0
		return startsProcess || Moves(n, m.GetService())
	}))
}

// NoticesOfDrains is like NoticesOfMoves, for nodes that are drained and come back.
func NoticesOfDrains(nodes ...*v1.Node) []*v1.Reason {
	return noticesIf(slices.ContainsFunc(nodes, hasTasks))
}

func noticesIf(reloads bool) []*v1.Reason {
	if !reloads {
		return nil
	}
	return []*v1.Reason{reasons.New(reasons.PublishesSettings)}
}
