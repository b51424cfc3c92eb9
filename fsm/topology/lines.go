package topology

import (
	"strconv"
	"strings"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// LineTable maps each path in a topology to its line number in the file. Paths identify
// pools and services by name, as in `pools.imap.count`. They identify entries of other
// lists by index, as in `services.imap.floors.0`.
type LineTable map[string]uint32

// Lines returns the table for a file. It is empty if the file is not valid.
func Lines(fileName string, src []byte) LineTable {
	lines := LineTable{}
	file, t, err := parse(fileName, src)
	if err != nil {
		return lines
	}
	names := map[string][]string{
		"pools":    slice.Map(t.GetPools(), (*v1.Pool).GetName),
		"services": slice.Map(t.GetServices(), (*v1.Service).GetName),
		"stores":   slice.Map(t.GetStores(), (*v1.Store).GetName),
	}
	for key, below := range file.Root.Fields {
		lines[key] = uint32(below.Key.Line)
		for i, item := range below.Items {
			if i < len(names[key]) {
				lines.put(key+"."+names[key][i], item)
			}
		}
		if len(names[key]) == 0 {
			lines.put(key, below)
		}
	}
	return lines
}

// put adds the line of a path, and the lines of all paths below it.
func (l LineTable) put(path string, at *strictyaml.Place) {
	l[path] = uint32(at.Key.Line)
	for key, below := range at.Fields {
		l.put(path+"."+key, below)
	}
	for i, item := range at.Items {
		l.put(path+"."+strconv.Itoa(i), item)
	}
}

// Line returns the line of a path. If the path is not in the file, Line returns the line of
// the closest parent, or 0.
func (l LineTable) Line(path string) uint32 {
	for {
		if line, ok := l[path]; ok {
			return line
		}
		up := strings.LastIndexByte(path, '.')
		if up < 0 {
			return 0
		}
		path = path[:up]
	}
}

// Mark sets the line numbers in the rules of conflicts. It changes the conflicts in place,
// so call it before other goroutines can read them.
func (l LineTable) Mark(conflicts []*v1.Conflict) {
	for _, c := range conflicts {
		for _, r := range c.GetRules() {
			r.Line = l.Line(r.GetPath())
		}
	}
}
