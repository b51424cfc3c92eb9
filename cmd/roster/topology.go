package main

import (
	"fmt"
	"io"
	"os"
	"strconv"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"

	"roster/cmd/internal/exit"
	"roster/fsm/topology"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
)

func newTopology(sh *shell) *cobra.Command {
	return group("topology", "Show and change the topology",
		`The topology is a file that says which nodes run which services. Each topology that you
apply gets a revision number, and Roster stores it.`,
		newTopologyPlan(sh), newTopologyApply(sh), newTopologyGet(sh), newTopologyHistory(sh), newTopologyDiff(sh), newTopologyRollback(sh), newTopologyImport(sh),
		newTopologyCompare(sh), newTopologyPreset(sh), newTopologyExport(sh))
}

// maxSourceSize is the largest file that is read. It protects the memory if the
// path is wrong. Members refuse much smaller files with an explanation.
const maxSourceSize = 2 << 20

// readInput reads a file, or stdin if path is `-`. It returns the name for messages.
func readInput(in io.Reader, path string) (name string, text []byte, err error) {
	return readAtMost(in, path, maxSourceSize)
}

// readAtMost is like readInput. It reads one byte more than a limit, so that the caller can refuse the file.
func readAtMost(in io.Reader, path string, limit int64) (name string, text []byte, err error) {
	name = "stdin"
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return "", nil, err
		}
		defer file.Close()
		in, name = file, path
	}
	text, err = io.ReadAll(io.LimitReader(in, limit+1))
	return name, text, err
}

// readSource reads a topology file, or stdin if path is `-`. It returns the
// name for messages. Without a path it returns nothing.
func (sh *shell) readSource(path string) (name string, source []byte, err error) {
	if path == "" {
		return "", nil, nil
	}
	name, source, err = readInput(sh.in, path)
	switch {
	case err != nil:
		return "", nil, fmt.Errorf("read the topology: %w\n  fix: name the file with -f; `-f -` reads it from the input", err)
	case len(source) > maxSourceSize:
		return "", nil, badTopology(path, fmt.Errorf("%s is larger than 2 MiB: that is not a topology file", path))
	case len(source) == 0:
		return "", nil, badTopology(path, fmt.Errorf("%s is empty: a topology needs a name and at least one pool", path))
	}
	sh.warnOfNumbers(name, source)
	return name, source, nil
}

// badTopology gives the fault of a file the reason that members have for it. It returns nil if err is nil.
func badTopology(name string, err error) error {
	why := &v1.Reason{Code: string(rpcerror.BadTopology), Args: map[string]string{"file": name}}
	return exit.Because(codes.InvalidArgument, why, err)
}

// warnOfNumbers names the numbers of a valid topology that may be meant in another way.
func (sh *shell) warnOfNumbers(name string, source []byte) {
	if _, err := topology.Parse(name, source); err != nil {
		return // the command reports its faults
	}
	for _, text := range reasons.Texts(numberWarnings(source)) {
		say(sh.noteStream(), "Warning: %s: %s.", name, text)
	}
}

func addFileFlag(cmd *cobra.Command, path *string, usage string) {
	cmd.Flags().StringVarP(path, "file", "f", "", usage)
	must(cmd.MarkFlagFilename("file", "yaml", "yml"))
}

// revision parses a revision number.
func revision(text string) (uint64, error) {
	number, err := strconv.ParseUint(text, 10, 64)
	if err != nil || number == 0 {
		return 0, exit.Usagef("%q is not the number of a revision\n  `roster topology history` lists them", text)
	}
	return number, nil
}
