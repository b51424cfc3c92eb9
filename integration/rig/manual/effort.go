package manual

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// Effort is the work of a reader who follows a guide, on all hosts together.
type Effort struct {
	// Commands are typed. A pipeline is one command, and so is a line that continues with a backslash.
	// Commands that are joined with && or ; count one by one. Comments do not count.
	Commands int
	// Lines are written into files, also through a here-document. Empty lines do not count.
	Lines int
}

func (e Effort) String() string {
	return fmt.Sprintf("%d commands and %d written lines", e.Commands, e.Lines)
}

// Add counts a block once for each of so many hosts. A block that only shows a file costs nothing.
func (e *Effort) Add(b GuideBlock, hosts int) {
	var once Effort
	switch {
	case b.Shown:
	case b.File != "":
		once.Lines = writtenLines(b.Text)
	default:
		once = typed(b.Text)
	}
	e.Commands += hosts * once.Commands
	e.Lines += hosts * once.Lines
}

// AtMost prints the effort, and fails the test if it is over a limit.
func (e Effort) AtMost(t testing.TB, limit Effort) {
	t.Helper()
	t.Logf("the guide takes %s", e)
	if e.Commands > limit.Commands || e.Lines > limit.Lines {
		t.Errorf("the guide takes %s, and may take %s", e, limit)
	}
}

func writtenLines(text string) (n int) {
	for line := range strings.Lines(text) {
		if strings.TrimSpace(line) != "" {
			n++
		}
	}
	return n
}

var (
	hereDocument = regexp.MustCompile(`(?:^|[^<])<<-?\s*['"]?(\w+)`)
	// opaque matches what cannot separate commands: quoted text, an escaped character, and a comment.
	opaque    = regexp.MustCompile(`'[^']*'|"(?:[^"\\]|\\[\s\S])*"|\\[\s\S]|(?m:(?:^|[ \t])#.*)`)
	openPipe  = regexp.MustCompile(`\|\s*\n`)
	separator = regexp.MustCompile(`\n|;|&&|\|\|`)
	// keyword matches the parts of a loop or a condition that are no command.
	keyword = regexp.MustCompile(`^(do|done|then|else|fi|esac|[{}()])?$`)
)

// typed returns the effort of a block of shell commands.
func typed(text string) (e Effort) {
	var commands, end string
	for line := range strings.Lines(text) {
		switch {
		case end == "":
			commands += line
			if m := hereDocument.FindStringSubmatch(line); m != nil {
				end = m[1]
			}
		case strings.TrimSpace(line) == end:
			end = ""
		default:
			e.Lines += writtenLines(line)
		}
	}
	commands = openPipe.ReplaceAllString(opaque.ReplaceAllString(commands, " "), "|")
	for _, part := range separator.Split(commands, -1) {
		if !keyword.MatchString(strings.TrimSpace(part)) {
			e.Commands++
		}
	}
	return e
}
