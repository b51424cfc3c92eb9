package manual

import "regexp"

var asksForToken = regexp.MustCompile(`roster (agent join|join|(?:endpoint enable \w+|verify enable)) -(?: |$)`)

// WithTokens gives each command that asks for a join token the one of its kind: agent, member or viewer.
func WithTokens(commands string, tokens map[string]string) string {
	return asksForToken.ReplaceAllStringFunc(commands, func(command string) string {
		kind := "viewer"
		switch asksForToken.FindStringSubmatch(command)[1] {
		case "agent join":
			kind = "agent"
		case "join":
			kind = "member"
		}
		return "ROSTER_TOKEN=" + tokens[kind] + " " + command
	})
}
