package secrets

import (
	"io"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"roster/internal/diagnosis/redact"
	"roster/proto/textfile"
)

// longestFile limits how much of a file is read.
const longestFile = 1 << 20

// Read returns the text of a file, or "". Those who need the file report why it cannot be read.
func Read(path string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { // a pipe could block, or lose its text
		return ""
	}
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer func() { _ = file.Close() }()
	content, _ := io.ReadAll(io.LimitReader(file, longestFile))
	text, _ := textfile.Decode(content) // the secrets in a faulty file must stay hidden too
	return string(text)
}

// InPasswordFile returns each line of a file.
func InPasswordFile(path string) (all []string) {
	for line := range strings.Lines(Read(path)) {
		all = append(all, strings.TrimSpace(line))
	}
	return all
}

var (
	// secretName matches the name of a setting or a variable whose value is a secret.
	secretName = regexp.MustCompile(`(?i)(pass|password|passwd|passphrase|secret|token|credentials?|[_.-]pwd?|[_.-]key|apikey|cli_auth)$`)
	// settingName and settingValue match the parts of a setting in an INI, TOML, YAML or JSON file. A value
	// without quotes ends with its line.
	settingName  = regexp.MustCompile(`([\w.-]+)"?[ \t]*[=:][ \t]*`)
	settingValue = regexp.MustCompile(`^("(?:[^"\\]|\\.)*"|'[^']*'|.*)`)
	privateKey   = regexp.MustCompile(`PRIVATE KEY-----([\w+/=\s]+)`)
	// reference matches a value that only says where a secret is, or that turns something on or off.
	reference = regexp.MustCompile(`^(/[\w.-]+/|</|\$[\w{(]+[})]?$|\$ENV:|%\{|%\w$|\{$|\{\s*"|(?i:yes|no|true|false|null)$)`)
)

// InSettings returns the secrets in the text of a config file.
func InSettings(text string) (all []string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); !strings.HasPrefix(line, "#") {
			all = append(all, inLine(line)...)
		}
	}
	for _, key := range privateKey.FindAllStringSubmatch(text, -1) {
		all = append(all, strings.Fields(key[1])...)
	}
	return all
}

func inLine(line string) (all []string) {
	for _, at := range settingName.FindAllStringSubmatchIndex(line, -1) {
		if !secretName.MatchString(line[at[2]:at[3]]) {
			continue
		}
		value := settingValue.FindString(line[at[1]:])
		all = append(all, unquoted(value))
		if word, _, more := strings.Cut(value, " "); more && unquoted(value) == value { // a comment or another setting may follow
			all = append(all, word)
		}
	}
	if strings.Contains(line, "://") {
		all = append(all, inURLs(line)...)
	}
	return slices.DeleteFunc(all, isReference)
}

func isReference(value string) bool { return value == "" || reference.MatchString(value) }

func unquoted(value string) string {
	if plain, err := strconv.Unquote(value); err == nil {
		return plain
	}
	if len(value) > 1 && strings.ContainsAny(value[:1], `"'`) && value[0] == value[len(value)-1] {
		return value[1 : len(value)-1]
	}
	return value
}

var urlPassword = regexp.MustCompile(`://[^\s/:@]*:([^\s/]+)@`)

func inURLs(text string) (all []string) {
	for _, match := range urlPassword.FindAllStringSubmatch(text, -1) {
		all = append(all, match[1])
		if plain, err := url.PathUnescape(match[1]); err == nil {
			all = append(all, plain)
		}
	}
	return all
}

// isNamed reports whether the name of a setting or a variable says that its value is a secret.
func isNamed(name, value string) bool { return secretName.MatchString(name) && !isReference(value) }

// InVariable returns the secrets in a variable of an environment.
func InVariable(name, value string) []string {
	if isNamed(name, value) {
		return strings.Split(value, "\n")
	}
	return InSettings(value)
}

// harmless matches a value such as a word, a number, a host, a path, a URL or a list of options.
var harmless = regexp.MustCompile(`^(.{0,7}|[a-z_-]{0,15}|[A-Z_-]{0,15}|\d+|[\w-]+(\.[\w-]+)+(:\d+)?|[/-].*|\w+://.*|\w+/\w+|[^@]+@[\w-]+(\.[\w-]+)+)$`)

// InOwnVariable is like InVariable, for a variable that the agent's config sets. Operators put secrets there
// under any name, so each value counts that does not look harmless.
func InOwnVariable(name, value string) []string {
	all := InVariable(name, value)
	if !harmless.MatchString(value) && !isReference(value) {
		all = append(all, value)
	}
	return all
}

// InCommand returns the secrets in the arguments of a command.
func InCommand(argv []string) (all []string) {
	for i, word := range argv {
		if i > 0 && strings.HasPrefix(argv[i-1], "--") && secretName.MatchString(argv[i-1]) {
			all = append(all, word)
		}
		all = append(all, InSettings(word)...)
	}
	for _, found := range redact.Found(strings.Join(argv, " ")) {
		all = append(all, unquoted(found))
	}
	return slices.DeleteFunc(all, isReference)
}
