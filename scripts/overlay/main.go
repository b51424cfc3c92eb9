// Overlay writes the files with which `go test -overlay` builds a runtime that repeats a run of the
// simulation exactly. It derives them from the installed toolchain, which it does not change.
//
//	go run ./scripts/overlay GOROOT FOLDER
//
// FOLDER then has overlay.json. The program fails if the runtime's source is not as edits expects.
package main

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// replay is the new file of package runtime.
//
//go:embed replay.go.txt
var replay string

// edit inserts a text into a file of package runtime, after a text that must be there exactly once.
type edit struct{ file, after, insert string }

var edits = []edit{
	// The simulation learns from the version that it has the overlay.
	{"extern.go", "return buildVersion", ` + " replay"`},
	{"synctest.go", "func synctestRun(f func()) {", "replayBegin(); defer replayEnd();"},

	// The keys of the hash functions are drawn before any bubble exists.
	{"rand.go", "func bootstrapRand() uint64 {", "if !mainStarted { return replayNext(replayStart) };"},
	// With its thread locked, the runtime draws for itself, as when it starts another thread.
	{"rand.go", "func rand() uint64 {", "if replays() && getg().m.locks == 0 { return replayNext(replayNumbers) };"},
	{"rand.go", "func maps_rand() uint64 {", "if replays() { return replayNext(replayMaps) }; if getg().bubble == nil { return 1 };"},
	{"select.go", "j := cheaprandn(uint32(norder + 1))", "; if replays() { j = uint32(replayNext(replaySelects) % uint64(norder+1)) }"},

	// A timer draws its place among those of the same instant when it is made. Later would not
	// do, since a select starts its timers in the order of their addresses.
	{"time.go", "type timer struct {", "replayPlace uint32;"},
	{"time.go", "lockInit(&t.mu, lockRankTimer)", "; if replays() { t.replayPlace = uint32(replayNext(replayTimers)) }"},
	{"time.go", "t.rand = cheaprand()", "; if replayOn { t.rand = t.replayPlace }"},

	// Addresses differ between runs. As keys of a map, they would decide in which order a context
	// cancels its children, and gRPC closes its connections.
	{"alg.go", "func interhash(p unsafe.Pointer, h uintptr) uintptr {", "if replayIsAddress((*iface)(p)) { return h };"},

	// Real time must not decide which goroutine runs: through preemption, a slow system call, or
	// a mutex for which a goroutine has waited long.
	{"proc.go", "func retake(now int64) uint32 {", "if replayOn { return 0 };"},
	{"sema.go", "func internal_sync_nanotime() int64 {", "if replayOn { return 1 };"},

	// A goroutine may spin until another one has run, as gRPC does while a connection closes. So
	// the number of its allocations ends its turn.
	{"proc.go", "func execute(gp *g, inheritTime bool) {", "if gp.bubble != nil { replayAllocations = 0 };"},
	{"malloc.go", "func newobject(typ *_type) unsafe.Pointer {", "if replays() { replayCountAllocation() };"},

	// Goroutines outside the bubble wake at any time. They must not change the order of the others.
	{"proc.go", "if pp.schedtick%61 == 0", " && !replayOn"},
	{"proc.go", "func runqput(pp *p, gp *g, next bool) {", "if replayOn && gp.bubble == nil { next = false };"},
}

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: overlay GOROOT FOLDER")
		os.Exit(2)
	}
	if err := write(filepath.Join(os.Args[1], "src", "runtime"), os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// write writes the overlay for the runtime in source to a folder.
func write(source, folder string) error {
	files, err := edited(source)
	if err != nil {
		return err
	}
	overlay := struct{ Replace map[string]string }{map[string]string{}}
	for name, text := range files {
		path := filepath.Join(folder, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			return err
		}
		overlay.Replace[filepath.Join(source, name)] = path
	}
	text, err := json.Marshal(overlay)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(folder, "overlay.json"), text, 0o600)
}

// edited returns the new and the changed files, by name.
func edited(source string) (map[string]string, error) {
	files := map[string]string{"replay.go": replay}
	for _, e := range edits {
		if files[e.file] == "" {
			text, err := os.ReadFile(filepath.Join(source, e.file))
			if err != nil {
				return nil, err
			}
			files[e.file] = string(text)
		}
		if count := strings.Count(files[e.file], e.after); count != 1 {
			return nil, fmt.Errorf("runtime/%s has %q %d times; fix: adapt scripts/overlay to this version of Go", e.file, e.after, count)
		}
		files[e.file] = strings.Replace(files[e.file], e.after, e.after+e.insert, 1)
	}
	return files, nil
}
