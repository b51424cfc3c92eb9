//go:build freeze

package frozen

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
)

// mostRecorded is the highest index that Record keeps.
const mostRecorded = 1000

// applied is a line of the file that the tests of several packages append to.
type applied struct {
	Machine string
	Index   uint64
	Entry   []byte
}

func recordFile() string { return filepath.Join(os.Getenv("ROSTER_FREEZE_DIR"), "..", "recorded") }

// Record notes an entry that a machine applies, for another process.
func Record(machine any, index uint64, entry []byte) {
	if index > mostRecorded {
		return
	}
	file, err := os.OpenFile(recordFile(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		panic(err)
	}
	defer file.Close()
	if err := json.NewEncoder(file).Encode(applied{fmt.Sprintf("%d %p", os.Getpid(), machine), index, entry}); err != nil {
		panic(err)
	}
}

// Recorded returns the logs that Record has seen from their first entry on, without outcomes.
func Recorded() (logs []*Log, err error) {
	text, err := os.ReadFile(recordFile())
	if err != nil {
		return nil, err
	}
	byMachine := map[string]*Log{}
	for line := range bytes.Lines(text) {
		var a applied
		if err := json.Unmarshal(line, &a); err != nil {
			return nil, err
		}
		if a.Index == 1 {
			byMachine[a.Machine] = &Log{}
			logs = append(logs, byMachine[a.Machine])
		}
		if log := byMachine[a.Machine]; log != nil && uint64(len(log.Steps))+1 == a.Index {
			log.Steps = append(log.Steps, Step{Index: a.Index, Entry: a.Entry})
		}
	}
	return logs, nil
}
