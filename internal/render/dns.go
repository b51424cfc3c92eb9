package render

import (
	"errors"
	"slices"

	"roster/internal/slice"
	"roster/internal/zone"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// The formats for DNS.
const (
	// Zone is the zone that members publish.
	Zone = "zone"
	// Records are the fixed records of Options.Domain.
	Records = "records"
)

// ErrNoZone means that the topology has no `dns`.
var ErrNoZone = errors.New("the topology has no DNS zone\n  fix: add `dns: {zone: cluster.example.org}` to it, and apply it")

func zoneFile(in *v1.Traffic, _ Options) (File, error) {
	z := zone.Build(in)
	if z == nil {
		return File{}, ErrNoZone
	}
	return File{Text: z.Text(), Notes: zoneNotes(in)}, nil
}

func recordsFile(in *v1.Traffic, o Options) (File, error) {
	if in.GetDns() == nil {
		return File{}, ErrNoZone
	}
	return File{Text: zone.Records(in, o.Domain), Notes: zoneNotes(in)}, nil
}

func zoneNotes(in *v1.Traffic) (notes []Note) {
	return slice.Map(reasons.Texts(slices.Concat(zone.Check(in))), func(text string) Note { return Note{NotPublished, text} })
}
