package nodelist

import (
	"encoding/json"
	"errors"
	"fmt"

	"roster/proto/strictyaml"
)

// maxYAMLSize limits the output of `node list -o yaml`, in bytes. Reading it needs over thirty times
// that memory.
const maxYAMLSize = 64 << 20

var printedFile = &strictyaml.Schema{Noun: "list of nodes", Doc: "docs/reference/topology.md", Shorten: saveAgain}

// decodeYAML reads the output of `-o yaml`, also after a script has changed it.
func decodeYAML(name string, text []byte) (printed, error) {
	if len(text) > maxYAMLSize {
		return printed{}, fmt.Errorf("the file has over %d MiB, which is too much for YAML", maxYAMLSize>>20)
	}
	tree, err := printedFile.Tree(name, text)
	if err != nil {
		return printed{}, err
	}
	var value any
	if err := tree.Load(&value); err != nil {
		return printed{}, err
	}
	converted, err := json.Marshal(value)
	if err != nil {
		return printed{}, errors.New("the file has a key or a number that JSON cannot have")
	}
	return decodeJSON(converted)
}
