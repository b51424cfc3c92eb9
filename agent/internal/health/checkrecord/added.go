package checkrecord

import (
	"slices"

	"roster/agent/internal/jsonfile"
)

// FailedSuffix ends the name of the file beside a record that has the failures of its check.
const FailedSuffix = "-failed"

// firstParts has the parts of a default check that a daemon had when its agent first ran. It is stored
// as JSON.
type firstParts struct{ Names []string }

// Added returns those parts of a daemon's default check that came with an upgrade. They may not fit a
// platform that works, so they only warn until they have passed. record is the path of the daemon's
// record, and ranBefore says whether any agent has run on this host.
func Added(record string, parts []string, ranBefore bool) []string {
	path := record + "-parts"
	var first firstParts
	if jsonfile.Read(path, &first) != nil || first.Names == nil {
		first.Names = []string{}
		if !ranBefore || fails(record) { // an upgrade must not hide a failure
			first.Names = append(first.Names, parts...)
		}
		_ = jsonfile.Write(path, first) // a full disk must not keep the agent from starting; its next start tries again
	}
	return slices.DeleteFunc(slices.Clone(parts), func(name string) bool { return slices.Contains(first.Names, name) })
}

// fails reports whether the last result of the check with some record was a failure.
func fails(record string) bool {
	var last struct{ Cause string }
	return jsonfile.Read(record+FailedSuffix, &last) == nil && last.Cause != ""
}
