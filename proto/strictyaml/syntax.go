package strictyaml

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"go.yaml.in/yaml/v4"
	"go.yaml.in/yaml/v4/plugin/loaderlimits"
)

// Tree returns the syntax tree of a text, without aliases and merge keys. It is for a file that is
// not written as a message. The caller must limit its size. The error is an *Error.
func (c *Schema) Tree(fileName string, text []byte) (*yaml.Node, error) {
	s := source{name: fileName, text: string(text)}
	tree, fault := c.onlyDocument(s)
	if fault == nil {
		fault = c.expand(s, tree)
	}
	if fault != nil {
		return nil, fault
	}
	return tree, nil
}

// parseTree returns the syntax tree of a file, or a fault. The tree has no aliases and no merge keys.
func (c *Schema) parseTree(s source) (*yaml.Node, *Error) {
	if fault := c.checkText(s); fault != nil {
		return nil, fault
	}
	tree, fault := c.onlyDocument(s)
	if fault != nil {
		return nil, fault
	}
	return tree, c.expand(s, tree)
}

func (c *Schema) onlyDocument(s source) (tree *yaml.Node, fault *Error) {
	defer func() {
		// A file must never stop a member, so a panic of the library is a fault of the file.
		if problem := recover(); problem != nil {
			tree, fault = nil, c.syntaxFault(s, fmt.Errorf("%v", problem))
		}
	}()
	loader, err := yaml.NewLoader(strings.NewReader(s.text), yaml.WithPlugin(loaderlimits.New(loaderlimits.DepthValue(maxDepth))))
	var first, second yaml.Node
	if err == nil {
		err = loader.Load(&first)
	}
	if err == nil {
		err = loader.Load(&second)
	}
	switch {
	case err == nil:
		return nil, c.secondDocument(s, nodePosition(&second))
	case !errors.Is(err, io.EOF):
		return nil, c.syntaxFault(s, err)
	case len(first.Content) == 0 || isBlank(first.Content[0]):
		return nil, &Error{File: s.name, Rule: RuleEmpty, Message: "the file is empty", Fix: fmt.Sprintf("write %s, or see %s for an example", c.Begin, c.Doc)}
	}
	return first.Content[0], nil
}

func (c *Schema) secondDocument(s source, at Position) *Error {
	return s.fault(RuleOneDocument, at, "a second document begins here", fmt.Sprintf("keep one %s in one file: remove the lines from here on", c.Noun))
}

// fixes has advice for common messages of the YAML library.
var fixes = []struct {
	part, fix string
	// atStart says that the mistake is where the library began to read a value, and not where it gave up.
	atStart bool
}{
	{part: "expected ',' or ']'", fix: `close the bracket, or put a comma between entries. Inside brackets, a range needs quotes: ["node-[1-4]"]`},
	{part: "expected ',' or '}'", fix: "close the brace, or put a comma between entries. Inside braces, text with brackets or braces needs quotes"},
	{part: "unexpected end of stream", fix: "close the quotes", atStart: true},
	{part: "could not find expected ':'", fix: "write `key: value`, with a space after the colon", atStart: true},
	{part: "tab character", fix: "indent with spaces"},
	{part: "cannot start any token", fix: "put a value that begins with this sign in quotes. If the line begins with a tab, use spaces"},
	{part: "mapping values are not allowed", fix: "write one `key: value` to a line, at the column of its neighbours. Put a value with a colon in quotes"},
	{part: "expected key", fix: "check that this line begins at the same column as its neighbours"},
	{part: "expected '-' indicator", fix: "check that this line begins at the same column as its neighbours"},
	{part: "unknown anchor", fix: "mark the value with `&name` above its first `*name`, or put text that begins with * in quotes"},
	{part: "expected alphabetic or numeric", fix: "put text that begins with * or & in quotes"},
	{part: "unknown escape", fix: "put text with a backslash in single quotes"},
	{part: "Unicode character escape", fix: "write the character itself, and not its code"},
	{part: "comment without preceding", fix: "put a space before the #"},
	{part: "incompatible YAML", fix: "remove the line"},
}

func (c *Schema) syntaxFault(s source, err error) *Error {
	fix := "check indentation, quotes, colons and brackets here and on the line before"
	bad, is := errors.AsType[*yaml.LoadError](err)
	if !is {
		return s.fault(RuleSyntax, Position{1, 1}, "the file cannot be read as YAML", fix)
	}
	mark := bad.Mark
	for _, known := range fixes {
		if strings.Contains(bad.Message, known.part) {
			fix = known.fix
			if known.atStart {
				mark = bad.ContextMark
			}
			break
		}
	}
	at := Position{max(mark.Line, 1), max(mark.Column, 1)}
	if strings.Contains(bad.Message, "exceeded max depth") {
		return c.tooDeep(s, at)
	}
	message := "this is not YAML: " + bad.Message
	if begin := bad.ContextMark.Line; begin > 0 && begin < at.Line { // a bracket may be open since then
		message += fmt.Sprintf(", in the part that begins in line %d", begin)
	}
	return s.fault(RuleSyntax, at, message, fix)
}

func nodePosition(n *yaml.Node) Position { return Position{n.Line, n.Column} }

// isNull reports whether a node is `null`, `~` or nothing.
func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }

// isBlank reports whether nothing at all is written in the place of a value.
func isBlank(n *yaml.Node) bool { return isNull(n) && n.Value == "" }
