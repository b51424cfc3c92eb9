package check

import (
	"slices"
	"sync"

	"roster/agent/host/jsonfile"
)

// FailedSuffix ends the name of the file beside a record that has the failures of its check.
const FailedSuffix = "-failed"

// partsSuffix ends the name of the file beside a record that says which parts only warn.
const partsSuffix = "-parts"

// firstParts has the parts of a default check that a daemon had when its agent first ran, without those that
// failed beside working clients. It is stored as JSON.
type firstParts struct{ Names []string }

// AddedParts returns those parts of a daemon's default check that came with an upgrade, or are excused. They may
// not fit a platform that works, so they only warn until they have passed. record is the path of the daemon's
// record, and ranBefore says whether any agent has run on this host.
func AddedParts(record string, parts []string, ranBefore bool) []string {
	path := record + partsSuffix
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

// excusing serializes the changes of Excuse.
var excusing sync.Mutex

// ExcusePart makes Added return a part from now on.
func ExcusePart(record, part string) {
	excusing.Lock()
	defer excusing.Unlock()
	var first firstParts
	if jsonfile.Read(record+partsSuffix, &first) == nil && slices.Contains(first.Names, part) {
		first.Names = slices.DeleteFunc(first.Names, func(name string) bool { return name == part })
		_ = jsonfile.Write(record+partsSuffix, first) // otherwise the next agent waits for a client again
	}
}

// IsAddedPart reports whether Added has returned a part. It changes no file.
func IsAddedPart(record, part string) bool {
	var first firstParts
	return jsonfile.Read(record+partsSuffix, &first) == nil && first.Names != nil && !slices.Contains(first.Names, part)
}

// fails reports whether the last result of the check with some record was a failure.
func fails(record string) bool {
	var last struct{ Cause string }
	return jsonfile.Read(record+FailedSuffix, &last) == nil && last.Cause != ""
}
