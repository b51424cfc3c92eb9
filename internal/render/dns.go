package render

import (
	"errors"
	"slices"

	"roster/internal/zone"
	"roster/proto/reasons"
)

// The formats for DNS.
const (
	// Zone is the zone that members publish. It needs Input.Members and Input.Serial.
	Zone = "zone"
	// Records are the fixed records of Options.Domain.
	Records = "records"
)

// ErrNoZone means that the topology has no `dns`.
var ErrNoZone = errors.New("the topology has no DNS zone\n  fix: add `dns: {zone: cluster.example.org}` to it, and apply it")

func zoneFile(in Input, _ Options) (File, error) {
	z := zone.Build(in.Cluster, in.Members, in.Serial)
	if z == nil {
		return File{}, ErrNoZone
	}
	return File{z.Text(), zoneNotes(in)}, nil
}

func recordsFile(in Input, o Options) (File, error) {
	if in.Topology.GetDns() == nil {
		return File{}, ErrNoZone
	}
	return File{zone.Records(in.Cluster, o.Domain), zoneNotes(in)}, nil
}

func zoneNotes(in Input) (notes []Note) {
	for _, text := range reasons.Texts(slices.Concat(zone.Check(in.Cluster))) {
		notes = append(notes, Note{NotPublished, text})
	}
	return notes
}
