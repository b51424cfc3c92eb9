package strictyaml

import (
	"fmt"
	"strings"

	"github.com/goccy/go-yaml/token"
)

// Limits for files. They are checked before any step whose cost could grow
// faster than the file: first the characters, then the tokens, and only then
// the syntax tree. Aliases are refused and never expanded, so a file with
// nested aliases cannot use up the memory.
const (
	// MaxSize is the file size limit in bytes. A file must be smaller.
	MaxSize = 512 << 10
	// maxDepth is the maximum depth of nested mappings and lists. The deepest
	// valid file has nine levels.
	maxDepth = 16
	// MaxParts is the maximum number of characters that have a meaning in YAML,
	// such as colons.
	MaxParts = 200_000
	// maxKeys is the maximum number of keys in one mapping.
	maxKeys = 256
)

// checkText refuses text that the YAML lexer must not get.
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

// checkTokens refuses YAML features that are not supported, and files whose
// syntax tree would be expensive to build.
func (c *Schema) checkTokens(s source, tokens token.Tokens) *Error {
	var (
		n       nesting
		content bool // the first document has content
		ended   bool // the first document has ended
		prev    *token.Token
	)
	for _, tk := range tokens {
		at := Position{tk.Position.Line, tk.Position.Column}
		if tk.Type == token.CommentType {
			continue
		}
		if tk.Type == token.DocumentHeaderType && !content && !ended {
			content = true // a second header would begin a second document
			continue
		}
		if ended || tk.Type == token.DocumentHeaderType {
			return s.fault(RuleOneDocument, at, "a second document begins here", fmt.Sprintf("keep one %s in one file: remove the lines from here on", c.Noun))
		}
		content = true
		switch tk.Type {
		case token.InvalidType:
			return syntaxFault(s, at, tk.Error)
		case token.DocumentEndType:
			ended = true
		case token.AnchorType, token.AliasType:
			return s.fault(RuleAlias, at, "anchors and aliases are not supported", "write the value out where it is needed")
		case token.MergeKeyType:
			return s.fault(RuleAlias, at, "merge keys are not supported", "write the keys out where they are needed")
		case token.TagType:
			return s.fault(RuleTag, at, "tags are not supported", "remove the tag; the key says what kind of value it takes")
		case token.DirectiveType:
			return s.fault(RuleTag, at, "directives are not supported", "remove the line")
		case token.LiteralType, token.FoldedType:
			return s.fault(RuleOneLine, at, "text over several lines is not supported", "write the value on the line of its key")
		case token.MappingKeyType:
			return s.fault(RuleOneLine, at, "a key that is written with `?` is not supported", "write `key: value`")
		case token.StringType, token.SingleQuoteType, token.DoubleQuoteType:
			if strings.Contains(strings.TrimSpace(tk.Origin), "\n") {
				return s.fault(RuleOneLine, at, "the text goes on over several lines", "write the value on one line; check the indentation of the next line")
			}
		}
		if fault := c.nest(s, &n, at, prev, tk); fault != nil {
			return fault
		}
		prev = tk
	}
	if !content {
		return &Error{File: s.name, Rule: RuleEmpty, Message: "the file is empty", Fix: c.begin()}
	}
	return nil
}

// nesting tracks the current depth and the number of keys in each open mapping.
type nesting struct {
	flow   int
	blocks []block
}

// block is a mapping or a list that is written with indentation.
type block struct {
	column int
	list   bool
	keys   int
}

// nest updates the nesting for the next token.
func (c *Schema) nest(s source, n *nesting, at Position, prev, tk *token.Token) *Error {
	switch tk.Type {
	case token.MappingStartType, token.SequenceStartType:
		n.flow++
	case token.MappingEndType, token.SequenceEndType:
		n.flow--
	case token.SequenceEntryType:
		if n.flow == 0 {
			n.enter(at.Column, true)
		}
	case token.MappingValueType:
		if n.flow == 0 && prev != nil {
			if n.enter(prev.Position.Column, false) > maxKeys {
				return s.fault(RuleParts, at, fmt.Sprintf("a mapping has more than %d keys", maxKeys), fmt.Sprintf("see %s for the keys", c.Doc))
			}
		}
	}
	if n.flow+len(n.blocks) > maxDepth {
		return s.fault(RuleDepth, at, fmt.Sprintf("mappings and lists lie more than %d deep in each other", maxDepth), fmt.Sprintf("see %s for the shape of the file", c.Doc))
	}
	return nil
}

// enter adds a key or an entry at a column, and returns how many keys its
// mapping has so far.
func (n *nesting) enter(column int, list bool) int {
	for len(n.blocks) > 0 {
		top := &n.blocks[len(n.blocks)-1]
		if top.column == column && top.list == list {
			top.keys++
			return top.keys
		}
		// A list may begin at the same column as its key.
		if top.column < column || (top.column == column && list) {
			break
		}
		n.blocks = n.blocks[:len(n.blocks)-1]
	}
	n.blocks = append(n.blocks, block{column: column, list: list, keys: 1})
	return 1
}
