// Command roster has all of Roster in one binary: the member, the agent, and
// the commands for operators. Files are named after commands. A command reads its
// flags and calls the package that does the work; this package decides nothing.
// Begin reading at newRoot. A command runs in one goroutine unless its package
// says otherwise.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	os.Exit(run())
}

// run does the work of main. It is separate because os.Exit does not run
// deferred calls.
func run() int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	// After the first signal, a second one ends the program immediately.
	context.AfterFunc(ctx, stop)

	return newShell().execute(ctx, os.Args[1:])
}
