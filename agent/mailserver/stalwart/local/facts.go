package local

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
)

// Facts are the properties of Stalwart's config that decide how it can run.
type Facts struct {
	// SharedStore is true if several processes can use the store at the same time.
	SharedStore bool
	// HasTasks is true if a process can leave sending and background tasks to others, by its role.
	HasTasks bool
	// RocksDB is the folder of the store, if that is a RocksDB.
	RocksDB string
}

// ReadFacts reads the operator's config. One that is not valid has facts too, because the process that has
// read an earlier one may still serve. The start reports the mistake.
func ReadFacts(path string) (Facts, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return Facts{}, fmt.Errorf("read Stalwart's config: %w: correct `stalwart.config` in this agent's config", err)
	}
	lower := bytes.ToLower(text)
	inFiles := bytes.Contains(lower, []byte(`"rocksdb"`)) || bytes.Contains(lower, []byte(`"sqlite"`))
	facts := Facts{SharedStore: !inFiles, HasTasks: !inFiles}
	var store struct {
		Type string `json:"@type"`
		Path string `json:"path"`
	}
	if json.Unmarshal(text, &store) == nil && store.Type == "RocksDb" {
		facts.RocksDB = store.Path
	}
	return facts, nil
}
