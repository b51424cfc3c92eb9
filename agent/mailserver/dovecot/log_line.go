package dovecot

import (
	"regexp"
	"strings"
)

// logLine is a line of Dovecot's log, such as "imap(ann)<4711><session>: Error: TEXT".
type logLine struct {
	// program is like "imap" or "imap-login". user and ids follow it, or are empty. A process without a user
	// has its pid in that place.
	program, user, ids string
	// priority is like "Error". It is "Info" also in syslog, which leaves that word out.
	priority, text string
}

var (
	linePattern = regexp.MustCompile(`^([a-z0-9-]+)(?:\((.*?)\))?((?:<[^<> ]*>)*): (?:(Debug|Info|Warning|Error|Fatal|Panic): )?(.*)`)
	pidPattern  = regexp.MustCompile(`^<(\d+)>`)
)

// parseLine reads a line that begins with a time, or with the time, host and name of syslog. Only lines of an instance
// are read from syslog. It returns zero for a line of any other form.
func parseLine(line, instance string, mayBeOfFile bool) logLine {
	line = fromFirstName(line)
	if name, text, _ := strings.Cut(line, ": "); name == instance || strings.HasPrefix(name, instance+"[") {
		line = text
	} else if !mayBeOfFile {
		return logLine{}
	}
	m := linePattern.FindStringSubmatch(line)
	if m == nil {
		return logLine{}
	}
	if m[4] == "" {
		m[4] = "Info"
	}
	return logLine{program: m[1], user: m[2], ids: m[3], priority: m[4], text: m[5]}
}

// fromFirstName leaves out the time and the host. A client's text comes only after that name.
func fromFirstName(line string) string {
	head, _, _ := strings.Cut(line, ": ")
	head, _, _ = strings.Cut(head, "(")
	return line[strings.LastIndex(head, " ")+1:]
}

func (l logLine) isError() bool { return l.priority == "Error" || l.isFatal() }

func (l logLine) isFatal() bool { return l.priority == "Fatal" || l.priority == "Panic" }

// pid returns that of a user's process, or "".
func (l logLine) pid() string {
	if m := pidPattern.FindStringSubmatch(l.ids); m != nil {
		return m[1]
	}
	return ""
}

// field returns a field of a login process's line, or "". The user's name before it may imitate any field.
func (l logLine) field(name string) string {
	_, rest, _ := strings.CutLast(l.text, ", "+name+"=")
	value, _, _ := strings.Cut(rest, ",")
	return value
}
