// Command protoc-gen-openapi writes openapi.json, the description of the JSON API. `make generate`
// runs it as a plugin of buf, which passes the proto files with their comments.
//
// The stock plugins describe protobuf's JSON, but Roster answers in the form of package jsonform.
// This one asks that package for the schema of each value. It must not know any single call.
// base.json has the parts that the proto files lack: the introduction and the errors.
package main

import (
	_ "embed"
	"encoding/json"

	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/types/pluginpb"
)

//go:embed base.json
var base []byte

// introduction is the description of the whole API, in Markdown.
//
//go:embed introduction.txt
var introduction string

// document is an OpenAPI file, with the keys in their usual order.
//
// It declares mutual TLS, but has no key security that requires it. A cluster may run without
// certificates, and the generator ogen refuses a file with that requirement.
type document struct {
	OpenAPI    string            `json:"openapi"`
	Info       object            `json:"info"`
	Servers    []object          `json:"servers"`
	Tags       []object          `json:"tags"`
	Paths      object            `json:"paths"`
	Components map[string]object `json:"components"`
}

type object = map[string]any

func main() { protogen.Options{}.Run(generate) }

func generate(plugin *protogen.Plugin) error {
	plugin.SupportedFeatures = uint64(pluginpb.CodeGeneratorResponse_FEATURE_PROTO3_OPTIONAL)
	var d document
	if err := json.Unmarshal(base, &d); err != nil {
		return err
	}
	d.Info["description"] = introduction

	var methods []*protogen.Method
	for _, file := range plugin.Files {
		if !file.Generate {
			continue
		}
		for _, service := range file.Services {
			d.Tags = append(d.Tags, object{"name": service.Desc.Name(), "description": textOf(service.Comments)})
			methods = append(methods, service.Methods...)
		}
	}

	// Requests come first. So a message that answers have too is described as one of a request.
	named := d.Components["schemas"]
	for _, method := range methods {
		schemas{named: named}.addMessage(method.Input)
	}
	for _, method := range methods {
		schemas{named: named, allKeysRequired: true}.addMessage(method.Output)
		d.Paths[pathOf(method)] = object{"post": operationOf(method)}
	}

	out := json.NewEncoder(plugin.NewGeneratedFile("openapi.json", ""))
	out.SetEscapeHTML(false)
	out.SetIndent("", "  ")
	return out.Encode(d)
}
