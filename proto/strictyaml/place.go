package strictyaml

import (
	"cmp"
	"strconv"
	"strings"
)

// Position is a place in a file. Both numbers count from 1; columns are
// characters.
type Position struct{ Line, Column int }

func (p Position) compare(o Position) int {
	return cmp.Or(cmp.Compare(p.Line, o.Line), cmp.Compare(p.Column, o.Column))
}

// Place says where a part of a message is in its file. Places form the same
// tree as the message. So a fault that is found in the message later can still
// be shown in the file.
type Place struct {
	// Key is the position of the part's key. Value is the position where its value
	// begins. Both are the same if the part has no key.
	Key, Value Position
	// Fields has the parts of a mapping, by key.
	Fields map[string]*Place
	// Items has the entries of a list, in order.
	Items []*Place
	// unread says that the part could not be read, or that a misspelt key was
	// probably meant to be this one.
	unread bool
}

func (p *Place) field(key string, at *Place) {
	if p.Fields == nil {
		p.Fields = make(map[string]*Place)
	}
	p.Fields[key] = at
}

// Find returns the place of a path. If the part is not in the file, it returns
// the closest part that contains it.
func (p *Place) Find(at Path) *Place {
	for _, step := range at {
		next := p.next(step)
		if next == nil || next.Key == (Position{}) {
			return p
		}
		// An alias or a merge key has brought the part from an earlier line, where it may be right.
		if next.Key.compare(p.Value) < 0 {
			return p
		}
		p = next
	}
	return p
}

// next returns the place of a key or an entry, or nil.
func (p *Place) next(step string) *Place {
	if p.Fields != nil {
		return p.Fields[step]
	}
	if i, err := strconv.Atoi(step); err == nil && i >= 0 && i < len(p.Items) {
		return p.Items[i]
	}
	return nil
}

// unreadAt reports whether a part, or a part that contains it, could not be
// read.
func (p *Place) unreadAt(at Path) bool {
	for _, step := range at {
		if p == nil || p.unread {
			break
		}
		p = p.next(step)
	}
	return p != nil && p.unread
}

// Path is the path to a part of a message. Its elements are keys and list
// indices as decimal numbers.
type Path []string

// To returns the path of a key below p.
func (p Path) To(key string) Path { return append(p[:len(p):len(p)], key) }

// Item returns the path of a list entry below p.
func (p Path) Item(i int) Path { return p.To(strconv.Itoa(i)) }

// String returns the path in the form `pools[2].where.region`.
func (p Path) String() string {
	var b strings.Builder
	for i, step := range p {
		_, err := strconv.ParseUint(step, 10, 32)
		switch {
		case i == 0:
			b.WriteString(step)
		case err == nil:
			b.WriteString("[" + step + "]")
		default:
			b.WriteString("." + step)
		}
	}
	return b.String()
}
