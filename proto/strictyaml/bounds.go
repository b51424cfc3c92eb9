package strictyaml

import (
	"fmt"
	"strings"
)

// Limits for files. They are checked before any step whose cost could grow
// faster than the file: first the characters, then the syntax tree, and only
// then is the message filled.
const (
	// MaxSize is the file size limit in bytes. A file must be smaller.
	MaxSize = 512 << 10
	// maxAliased limits the bytes that all aliases of a file stand for. In a
	// longer file, which only Tree reads, they may stand for its length.
	maxAliased = 512 << 10
	// maxDepth is the maximum depth of nested mappings and lists. The deepest
	// valid file has nine levels.
	maxDepth = 16
	// MaxParts is the maximum number of characters that have a meaning in YAML,
	// such as colons.
	MaxParts = 200_000
	// maxKeys is the maximum number of keys in one mapping.
	maxKeys = 256
)

// checkText refuses text that the YAML library must not get.
func (c *Schema) checkText(s source) *Error {
	at := Position{Line: 1, Column: 0}
	signs := 0
	for i, r := range s.text {
		at.Column++
		if r == '\r' && !strings.HasPrefix(s.text[i:], "\r\n") {
			return s.fault(RuleCharacters, at, "the line ends as on old Macs (U+000D alone)", "save the file with the line ends of Unix or Windows")
		}
		if forbidden(r) {
			return s.fault(RuleCharacters, at, fmt.Sprintf("the character U+%04X cannot be seen or changes how the line is shown", r), "remove the character")
		}
		if strings.ContainsRune(yamlSigns, r) {
			if signs++; signs > MaxParts {
				return s.fault(RuleParts, at, fmt.Sprintf("the file has more than %d parts", MaxParts), c.Shorten)
			}
		}
		if r == '\n' {
			at = Position{Line: at.Line + 1, Column: 0}
		}
	}
	return nil
}

// yamlSigns has the characters that can have a meaning in YAML.
const yamlSigns = ",:-[]{}&*!?|>\"'#\n"

// forbidden reports whether a character must not be in a file: control
// characters, invisible characters, and characters that change the direction of
// the text.
func forbidden(r rune) bool {
	switch {
	case r == '\n', r == '\r', r == '\t':
		return false
	case r < ' ', r >= 0x7f && r <= 0x9f:
		return true
	case r == 0x2028, r == 0x2029, r == 0xfeff:
		return true
	case r == 0x200e, r == 0x200f, r >= 0x202a && r <= 0x202e, r >= 0x2066 && r <= 0x2069:
		return true
	}
	return false
}

func (c *Schema) tooLarge(name string, size int) *Error {
	return &Error{
		File: name, Rule: RuleSize,
		Message: fmt.Sprintf("the file has %d bytes; it must stay under %d", size, MaxSize),
		Fix:     c.Shorten + ", and check that this is the right file",
	}
}

func (c *Schema) tooDeep(s source, at Position) *Error {
	return s.fault(RuleDepth, at, fmt.Sprintf("mappings and lists lie more than %d deep in each other", maxDepth), fmt.Sprintf("see %s for the shape of the file", c.Doc))
}
