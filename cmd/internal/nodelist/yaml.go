package nodelist

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"

	"roster/proto/strictyaml"
)

// The YAML library needs a hundred times the size of its input in memory, and more if that is nested
// deeply. So it gets one node at a time, within these limits.
const (
	maxTokens = 50_000
	maxDepth  = 32
)

// part is some whole lines of a file.
type part struct {
	text []byte
	// firstLine counts from 1.
	firstLine int
}

// decodeYAML reads the output of `-o yaml`.
func decodeYAML(text []byte) (printed, error) {
	items, rest := splitItems(text)
	outside, err := part{rest, 1}.asJSON()
	if err != nil {
		return printed{}, err
	}
	list, err := decodeJSON(outside)
	if err != nil {
		return printed{}, err
	}
	for _, item := range items {
		converted, err := item.asJSON()
		if err != nil {
			return printed{}, err
		}
		one, err := decodeJSON(converted)
		if err != nil {
			return printed{}, err
		}
		list.Nodes = append(list.Nodes, one.Nodes...)
	}
	return list, nil
}

// splitItems returns each entry of the outermost list that is written with dashes, and all other lines.
func splitItems(text []byte) (items []part, rest []byte) {
	dashIndent, inItem, number := -1, false, 0
	for line := range bytes.Lines(text) {
		number++
		content := bytes.TrimLeft(line, " ")
		indent := len(line) - len(content)
		words := bytes.TrimSpace(content)
		hasDash := bytes.HasPrefix(words, []byte("- ")) || string(words) == "-"
		switch {
		case hasDash && (dashIndent < 0 || indent == dashIndent):
			dashIndent, inItem = indent, true
			items = append(items, part{firstLine: number})
		case len(words) > 0 && words[0] != '#' && indent <= dashIndent:
			inItem = false
		}
		if inItem {
			last := &items[len(items)-1]
			last.text = append(last.text, line...)
		} else {
			rest = append(rest, line...)
		}
	}
	return items, rest
}

// asJSON converts a part.
func (p part) asJSON() (converted []byte, err error) {
	defer func() {
		if recover() != nil { // the library has panicked on some inputs
			err = errors.New("this is not YAML")
		}
		if err != nil {
			err = fmt.Errorf("in the part that begins in line %d: %w", p.firstLine, err)
		}
	}()
	if err := checkLimits(p.text); err != nil {
		return nil, err
	}
	converted, err = yaml.YAMLToJSON(p.text)
	if fault, is := errors.AsType[yaml.Error](err); is {
		return nil, fmt.Errorf("this is not YAML: %s", fault.GetMessage())
	}
	return converted, err
}

var (
	errTooLarge = errors.New("it is too large for one node")
	errTooDeep  = errors.New("it is nested too deeply")
)

// checkLimits refuses a part that would be expensive to convert.
func checkLimits(text []byte) error {
	if len(text) > strictyaml.MaxSize {
		return errTooLarge
	}
	tokens := lexer.Tokenize(string(text))
	if len(tokens) > maxTokens {
		return errTooLarge
	}
	brackets := 0
	for _, tk := range tokens {
		switch tk.Type {
		case token.AliasType, token.MappingKeyType:
			return fmt.Errorf("%q is not supported", tk.Value)
		case token.SequenceStartType, token.MappingStartType:
			brackets++
		case token.SequenceEndType, token.MappingEndType:
			brackets--
		}
		isFarRight := tk.Type == token.SequenceEntryType && tk.Position.Column > 4*maxDepth
		if brackets > maxDepth || isFarRight {
			return errTooDeep
		}
	}
	return nil
}
