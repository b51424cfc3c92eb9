package usergroup

import (
	"crypto/sha256"
	"fmt"
)

// RunDir returns the folder with the routes of the agent that has a data folder. That path is absolute.
func RunDir(dataDir string) string {
	sum := sha256.Sum256([]byte(dataDir))
	return fmt.Sprintf("/run/roster-users/%x", sum[:6])
}

// Calls says what an MTA on the server's host asks or runs for a recipient.
type Calls struct {
	// Policies are the sockets of other daemons' policy services, as unix:PATH or inet:HOST:PORT.
	Policies []string
	// Commands run for the mail of virtual users. A table or a local account may lead to PossibleCommands.
	Commands, PossibleCommands []string
}

// MaxSources limits the addresses from which one host may connect to its peers.
const MaxSources = 8
