// Package openapi checks JSON against Roster's OpenAPI file, with a stock validator. It is stricter
// than the file: a key that the file does not name is an error. It must not use package jsonform,
// whose output it judges.
package openapi

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/santhosh-tekuri/jsonschema/v6"
)

// File is an OpenAPI file. Its methods may be called concurrently.
type File struct {
	*openapi3.T

	mu       sync.Mutex
	compiler *jsonschema.Compiler
}

const location = "file:///openapi.json"

// Read fails the test unless a text is a valid OpenAPI file.
func Read(t testing.TB, text []byte) *File {
	t.Helper()
	document, err := openapi3.NewLoader().LoadFromData(text)
	if err != nil {
		t.Fatalf("read the OpenAPI file: %v", err)
	}
	tree, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	forbidOtherKeys(tree)
	compiler := jsonschema.NewCompiler()
	compiler.AssertFormat()
	if err := errors.Join(err, document.Validate(t.Context()), compiler.AddResource(location, tree)); err != nil {
		t.Fatalf("the OpenAPI file is not valid: %v", err)
	}
	return &File{T: document, compiler: compiler}
}

func forbidOtherKeys(tree any) {
	document, _ := tree.(map[string]any)
	components, _ := document["components"].(map[string]any)
	schemas, _ := components["schemas"].(map[string]any)
	for _, value := range schemas {
		if schema, _ := value.(map[string]any); schema["type"] == "object" {
			schema["additionalProperties"] = false
		}
	}
}

// Calls returns the paths of all calls, sorted.
func (f *File) Calls() []string { return slices.Sorted(maps.Keys(f.Paths.Map())) }

// Streams reports whether the answer of a call has one object on each line.
func (f *File) Streams(path string) bool {
	return f.Paths.Value(path).Post.Responses.Status(http.StatusOK).Value.Extensions["x-stream"] == true
}

// CheckRequest returns an error unless the file allows a body for a call.
func (f *File) CheckRequest(path string, body []byte) error {
	return f.check(operationAt(path)+"/requestBody"+schemaOfJSON, body)
}

// CheckAnswer returns an error unless the file allows an answer, or one line of a stream.
func (f *File) CheckAnswer(path string, status int, body []byte) error {
	if status == http.StatusOK {
		return f.check(operationAt(path)+"/responses/200"+schemaOfJSON, body)
	}
	return f.check(f.Paths.Value(path).Post.Responses.Default().Ref+schemaOfJSON, body)
}

// These are parts of JSON pointers, in which ~1 stands for a slash.
const schemaOfJSON = "/content/application~1json/schema"

func operationAt(path string) string {
	return "#/paths/" + strings.ReplaceAll(path, "/", "~1") + "/post"
}

func (f *File) check(pointer string, body []byte) error {
	f.mu.Lock()
	schema, err := f.compiler.Compile(location + pointer)
	f.mu.Unlock()
	if err != nil {
		return err
	}
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(body))
	if err == nil {
		err = schema.Validate(value)
	}
	if err != nil {
		return fmt.Errorf("%w\nin %.2000s", err, body)
	}
	return nil
}
