package http

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"net/http"
)

// openAPIDocument describes the JSON API. protoc-gen-openapi writes it.
//
//go:embed openapi.json
var openAPIDocument []byte

// versionToFill is the version in the stored file, which cannot know the build that embeds it.
const versionToFill = `"version": "0.0.0"`

// openAPI serves the description with the version of this member.
func (c Config) openAPI(w http.ResponseWriter, r *http.Request) {
	content := openAPIDocument
	if version := c.Collect().Version; version != "" {
		quoted, _ := json.Marshal(version) // a string has no error
		content = bytes.Replace(content, []byte(versionToFill), append([]byte(`"version": `), quoted...), 1)
	}
	document("application/json", content)(w, r)
}
