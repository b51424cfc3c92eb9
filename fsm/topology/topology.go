// Package topology handles the operator's topology file: it reads, checks,
// completes, writes and compares topologies. It also has the examples and
// presets.
//
// Its functions only turn bytes and messages into messages and errors. It must
// not know which nodes exist, what they run, or the state of the cluster. It
// must not use clocks, random numbers, files, logs, Raft or gRPC. All functions
// are safe for concurrent use. They never change their arguments, and the
// caller may change the results.
//
// Begin reading at Parse. The checks begin in validate.go. The defaults are
// in defaults.go.
package topology

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"roster/fsm/schema"
	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
	"roster/proto/textfile"
)

// topologyFile describes the topology file for proto/strictyaml.
var topologyFile = &strictyaml.Schema{
	Noun: "topology", Doc: "docs/reference/topology.md",
	Begin:   "at least a name and one pool",
	Shorten: "name nodes by label or by range, as node-[1-400]",
	Parts: []strictyaml.Part{
		{Message: &v1.Topology{}, Name: "topology", Where: "the topology itself, at the left margin"},
		{Message: &v1.Pool{}, Name: "pool", Where: "a pool, under `pools:`"},
		{Message: &v1.Scale{}, Name: "scale", Where: "the scaling, under `scale:` of a pool"},
		{Message: &v1.Service{}, Name: "service", Where: "a service, under `services:`"},
		{Message: &v1.Policy{}, Name: "policy", Where: "the policy, under `policy:`"},
		{Message: &v1.RolloutPolicy{}, Name: "rollout", Where: "the rollout, under `rollout:` of the policy"},
		{Message: &v1.Floor{}, Name: "floor", Where: "a further floor, under `floors:` of a service"},
		{Message: &v1.Survives{}, Name: "survives", Where: "the promises, under `survives:`"},
		{Message: &v1.Dns{}, Name: "dns", Where: "the DNS zone, under `dns:`"},
		{Message: &v1.DnsRecord{}, Name: "record", Where: "a record, under `records:` of the DNS zone"},
	},
}

// Error is one fault in a topology, with its position in the file and a fix.
type Error = strictyaml.Error

// Parse reads a topology file. It returns all faults that it finds at once,
// syntax faults first. Each fault is an *Error, which errors.As finds. Parse
// replaces `smtp` with smtp-inbound and smtp-outbound. It does not expand
// ranges of nodes and adds no defaults; see Effective.
func Parse(fileName string, src []byte) (*v1.Topology, error) {
	_, t, err := parse(fileName, src)
	return t, err
}

// ParseFor is like Parse, but refuses a file that names a cluster other than
// clusterName.
func ParseFor(fileName string, src []byte, clusterName string) (*v1.Topology, error) {
	file, t, err := parse(fileName, src)
	if err != nil {
		return nil, err
	}
	if err := file.Check(checkCluster(t, clusterName).Findings); err != nil {
		return nil, err
	}
	return t, nil
}

func parse(fileName string, src []byte) (*strictyaml.File, *v1.Topology, error) {
	t := &v1.Topology{}
	file := topologyFile.Read(fileName, src, t)
	if file.Err() != nil {
		file.Refine(func() strictyaml.Findings { return validate(0, withOneSMTP(t)).Findings })
		return nil, nil, file.Err()
	}
	expandServices(t, file.Root)
	declareLaterServices(t)
	if err := file.Check(validate(0, t).Findings); err != nil {
		return nil, nil, err
	}
	return file, t, nil
}

// Text returns a file that Parse has accepted as the cluster stores it: in UTF-8, without a byte
// order mark.
func Text(src []byte) []byte {
	text, _ := textfile.Decode(src) // Parse has reported the error
	return text
}

// Validate checks a topology message by the same rules as Parse. Its faults
// have a path but no line.
func Validate(t *v1.Topology) error { return ValidateUnder(0, t) }

// ValidateUnder is like Validate, with the rules of a schema.
func ValidateUnder(rules schema.Number, t *v1.Topology) error { return validate(rules, t).Err() }

// CheckCluster returns an error if a topology names another cluster.
func CheckCluster(t *v1.Topology, clusterName string) error {
	return checkCluster(t, clusterName).Err()
}

// Format returns a topology as a file. Parse turns the file back into an equal
// message.
func Format(t *v1.Topology) []byte { return strictyaml.Format(t) }

// Placed returns the services that the pools of a topology have, sorted.
func Placed(t *v1.Topology) []string {
	var services []string
	for _, pool := range t.GetPools() {
		services = append(services, pool.GetServices()...)
	}
	slices.Sort(services)
	return slices.Compact(services)
}

// PoolName returns the name of a pool without a name of its own: its services,
// sorted and joined by `-`. If the result is too long, it is cut and ends in a
// hash. The mirroring of nodes in observe mode uses these names.
func PoolName(services []string) string {
	services = slices.Compact(slices.Sorted(slices.Values(services)))
	name := strings.Join(services, "-")
	if len(name) <= naming.MaxName {
		return name
	}
	h := fnv.New32a()
	_, _ = h.Write([]byte(name))
	end := fmt.Sprintf("-%08x", h.Sum32())
	return strings.TrimRight(name[:naming.MaxName-len(end)], "-") + end
}
