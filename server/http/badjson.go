package http

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// bodyError says why a request's body is not a JSON object, and what to send instead.
type bodyError struct{ fault, fix string }

func (e *bodyError) Error() string { return "the body " + e.fault + "; fix: " + e.fix }

// topologyFix says how to send a file, which callers often send as it is.
const topologyFix = `send the file's text under the key source, as jq -Rs '{source: .}' topology.yaml prints it`

// explainBody explains a refused body that is not JSON at all. For other bodies it returns nil,
// since jsonform explains wrong keys and values.
func explainBody(body []byte, d protoreflect.MessageDescriptor) error {
	text := bytes.TrimSpace(body)
	switch {
	case len(text) == 0:
		return &bodyError{"is empty", "send a JSON object, {} at least"}
	case text[0] != '{' && d.Fields().ByName("source") != nil:
		return &bodyError{"is not a JSON object", topologyFix}
	}
	if syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(body, new(json.RawMessage))); ok {
		return explainSyntax(body, syntax)
	}
	return nil
}

func explainSyntax(body []byte, syntax *json.SyntaxError) error {
	before := body[:max(0, syntax.Offset-1)]
	line, column := 1+bytes.Count(before, []byte("\n")), 1+utf8.RuneCount(before[bytes.LastIndexByte(before, '\n')+1:])
	return &bodyError{
		fmt.Sprintf("is not valid JSON at line %d, column %d: %s", line, column, syntax),
		`send one complete object, with keys and strings in double quotes, \n for a line break in a string, no comments, and no comma before } or ]`,
	}
}
