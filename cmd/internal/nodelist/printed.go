package nodelist

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"

	"roster/client/jsonform"
	"roster/proto/naming"
	"roster/proto/readable"
	v1 "roster/proto/roster/v1"
)

// maxPrintedSize limits the output of `node list`, in bytes.
const maxPrintedSize = 256 << 20

const saveAgain = "save the output of `roster node list -o json`"

// jsonStart matches the first key of JSON. YAML may begin with a brace too, but its keys have no quotes.
var jsonStart = regexp.MustCompile(`^[\s\[]*\{\s*"`)

// printed is the output of `node list`, with each node as JSON.
type printed struct {
	Nodes         []json.RawMessage `json:"nodes"`
	NextPageToken string            `json:"next_page_token"`
}

// parsePrinted reads the output of `node list`, or the list under its key `nodes`.
func parsePrinted(name string, text []byte) (nodes []*v1.Node, err error) {
	var list printed
	if jsonStart.Match(text) {
		list, err = decodeJSON(text)
	} else {
		list, err = decodeYAML(name, text)
	}
	switch {
	case err != nil:
		return nil, err
	case list.NextPageToken != "":
		return nil, errors.New("this is only one page of the nodes")
	case len(list.Nodes) == 0:
		return nil, errors.New("the list has no node")
	}
	seen := map[string]bool{}
	for i, one := range list.Nodes {
		n, err := parseNode(one)
		if err != nil {
			return nil, fmt.Errorf("nodes[%d]: %w", i, err)
		}
		if seen[n.GetId()] {
			return nil, fmt.Errorf("nodes[%d]: the node %s is listed twice", i, n.GetId())
		}
		seen[n.GetId()] = true
		nodes = append(nodes, n)
	}
	return nodes, nil
}

// decodeJSON reads the output of `-o json`.
func decodeJSON(text []byte) (list printed, err error) {
	if bytes.HasPrefix(bytes.TrimSpace(text), []byte("[")) {
		err = json.Unmarshal(text, &list.Nodes)
	} else {
		err = json.Unmarshal(text, &list)
	}
	if syntax, is := errors.AsType[*json.SyntaxError](err); is {
		line := 1 + bytes.Count(text[:syntax.Offset], []byte("\n"))
		return list, fmt.Errorf("line %d is not JSON: %w", line, err)
	}
	if err != nil {
		return list, errors.New("the key `nodes` has no list of nodes")
	}
	return list, nil
}

// parseNode reads one record, and checks what planning depends on.
func parseNode(text []byte) (*v1.Node, error) {
	n := &v1.Node{}
	if err := jsonform.Unmarshal(text, n); err != nil {
		return nil, err
	}
	readable.Message(n)
	if message, _ := naming.NodeID(n.GetId()); message != "" {
		return nil, errors.New(message)
	}
	if n.GetClaims() == nil || n.GetState() == v1.NodeState_NODE_STATE_UNSPECIFIED {
		return nil, fmt.Errorf("%s lacks the key `claims` or `state`", n.GetId())
	}
	if message, _ := naming.Capacity(n.GetCapacity()); message != "" {
		return nil, errors.New(message)
	}
	return n, nil
}
