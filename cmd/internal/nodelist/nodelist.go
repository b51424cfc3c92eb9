// Package nodelist reads the file of --nodes. That is a list that a person wrote, or the output of
// `roster node list` as JSON or YAML. The package must not know any command, and has no state.
// Begin reading at Read.
package nodelist

import (
	"errors"
	"fmt"
	"io"
	"regexp"

	"roster/fsm/topology"
	"roster/internal/health"
	"roster/proto/readable"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
	"roster/proto/textfile"
)

// Origin says where some nodes come from.
type Origin int

const (
	// Written nodes come from a person. They have only claims.
	Written Origin = iota
	// Invented nodes are examples, of which only the number was given.
	Invented
	// Recorded nodes come from a cluster. They also have a state, settings and assignments.
	Recorded
)

// List is the value of --nodes.
type List struct {
	Nodes  []*v1.Node
	Origin Origin
}

var (
	// printedKey matches keys that `node list` always prints, and that no written list has.
	printedKey = regexp.MustCompile(`\b(reported_generation|next_page_token)["']?\s*:`)
	// tableHead matches the first line of the table of `node list`, or its line for no nodes.
	tableHead = regexp.MustCompile(`(?m)^\W*(NODE\s+REGION\s|No node has registered yet)`)
)

// Read reads a file of nodes. name is for messages. A fault of the file is a *strictyaml.Error.
func Read(name string, file io.Reader) (List, error) {
	content, err := io.ReadAll(io.LimitReader(file, maxPrintedSize+1))
	if err != nil {
		return List{}, fmt.Errorf("read the nodes: %w", err)
	}
	if len(content) > maxPrintedSize {
		return List{}, &strictyaml.Error{File: name, Message: fmt.Sprintf("the file has over %d MiB", maxPrintedSize>>20), Fix: "use JSON, and remove its spaces with `jq -c`"}
	}
	// A written list is tried first, since its labels and comments may have any words.
	written, notWritten := topology.ParseNodes(name, content)
	if notWritten == nil {
		return List{written, Written}, nil
	}
	text, err := textfile.Decode(content)
	if bad, is := errors.AsType[*textfile.Error](err); is {
		return List{}, &strictyaml.Error{File: name, Line: bad.Line, Column: bad.Column, Rule: strictyaml.RuleCharacters, Message: bad.Cause, Fix: textfile.Fix}
	}
	switch {
	case printedKey.Match(text):
		recorded, err := parsePrinted(name, text)
		if fault, is := errors.AsType[*strictyaml.Error](err); is {
			return List{}, fault
		}
		if err != nil {
			return List{}, &strictyaml.Error{File: name, Message: readable.Text(err.Error()), Fix: saveAgain}
		}
		return List{recorded, Recorded}, nil
	case tableHead.Match(text):
		return List{}, &strictyaml.Error{File: name, Message: "this is the table of `roster node list`, which does not say what a node can run", Fix: saveAgain}
	}
	return List{}, notWritten
}

// Claimed returns the nodes as if a person had written them: the values in force are their claims.
// Of a service, only its name and the daemon that restarts with it are kept.
func (l List) Claimed() []*v1.Node {
	if l.Origin != Recorded {
		return l.Nodes
	}
	var nodes []*v1.Node
	for _, n := range l.Nodes {
		claims := &v1.NodeClaims{Region: n.GetRegion(), Zone: n.GetZone(), Labels: n.GetLabels(), Capacity: n.GetCapacity()}
		for _, s := range n.GetClaims().GetServices() {
			claim := &v1.ServiceClaim{Name: s.GetName(), ChangeMode: v1.ChangeMode_CHANGE_MODE_LIVE, Task: s.GetTask()}
			if daemon := health.RestartDaemon(s); daemon != "" {
				claim.Daemon, claim.ChangeMode = daemon, s.GetChangeMode()
			}
			claims.Services = append(claims.Services, claim)
		}
		nodes = append(nodes, &v1.Node{
			Id: n.GetId(), Claims: claims, Region: n.GetRegion(), Zone: n.GetZone(), Labels: n.GetLabels(), Capacity: n.GetCapacity(),
		})
	}
	return nodes
}
