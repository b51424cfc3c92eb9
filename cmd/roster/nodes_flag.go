package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strconv"

	"roster/fsm/topology"
	v1 "roster/proto/roster/v1"
)

// readNodes reads the value of --nodes. It is a number of example nodes in
// three regions, a file that lists nodes, or - for stdin. generated is true for
// example nodes.
func readNodes(in io.Reader, value string) (nodes []*v1.Node, generated bool, err error) {
	if n, err := strconv.ParseInt(value, 10, 64); err == nil || errors.Is(err, strconv.ErrRange) {
		if err != nil || n < 1 || n > topology.MaxSampleNodes {
			return nil, false, fmt.Errorf("--nodes %s is out of range: 1 to %d nodes, or a file that lists them", value, topology.MaxSampleNodes)
		}
		return topology.SampleNodes(int(n)), true, nil
	}
	name, source, err := readInput(in, value)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, false, fmt.Errorf("--nodes %s is neither a number nor a file that is there\n  fix: write a number, as --nodes 10, or a file that lists nodes, as `- {id: node-1, region: a}`", value)
	case err != nil:
		return nil, false, fmt.Errorf("read the nodes: %w", err)
	}
	nodes, err = topology.ParseNodes(name, source)
	return nodes, false, err
}
