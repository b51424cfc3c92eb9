package manual

import (
	"cmp"
	"regexp"
	"strings"
)

var asksForToken = regexp.MustCompile(`(?m)roster (agent join|join|endpoint enable \w+|verify enable|member snapshot save --nightly \S+) -(?: |$)`)

// tokenKinds has the kind of token for the first word of each such command.
var tokenKinds = map[string]string{"agent": "agent", "join": "member", "endpoint": "balancer", "verify": "verifier", "member": "backup"}

// WithTokens gives each command that asks for a join token the one of its kind, or else that of a viewer.
func WithTokens(commands string, tokens map[string]string) string {
	return asksForToken.ReplaceAllStringFunc(commands, func(command string) string {
		kind := tokenKinds[strings.Fields(command)[1]]
		return "ROSTER_TOKEN=" + cmp.Or(tokens[kind], tokens["viewer"]) + " " + command
	})
}
