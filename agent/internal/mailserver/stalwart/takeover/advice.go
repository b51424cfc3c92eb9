package takeover

import (
	"bytes"
	"os"

	"roster/agent/daemon/procfs"
	"roster/agent/internal/mailserver/discover"
	"roster/agent/internal/mailserver/stalwart"
)

const postgreSQLAdvice = "Check four settings of PostgreSQL, or one dead node can stop all others: " +
	"`idle_in_transaction_session_timeout = 5s`, `tcp_keepalives_idle = 2`, `tcp_keepalives_interval = 1` and " +
	"`tcp_keepalives_count = 3`. docs/mail-servers/stalwart-running.md has the command."

// storeAdvice returns what the operator must check in the store of a process. Roster has no login there.
func storeAdvice(process procfs.ID) []string {
	section, _ := stalwart.ToStart(discover.Process{ID: process})
	text, unknown := os.ReadFile(section.GetConfig())
	if unknown != nil || bytes.Contains(bytes.ToLower(text), []byte("postgresql")) {
		return []string{postgreSQLAdvice}
	}
	return nil
}
