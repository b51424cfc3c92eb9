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
	case bytes.HasPrefix(body, []byte("\xef\xbb\xbf")):
		return &bodyError{"begins with a byte order mark (BOM)", "remove its first three bytes, or save the file as UTF-8 without BOM"}
	case bytes.HasPrefix(body, []byte("\xff\xfe")), bytes.HasPrefix(body, []byte("\xfe\xff")):
		return &bodyError{"begins with the byte order mark (BOM) of UTF-16", "save the file as UTF-8 without BOM"}
	case !utf8.Valid(body):
		return &bodyError{"is not UTF-8", "convert it to UTF-8, for example with iconv"}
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
