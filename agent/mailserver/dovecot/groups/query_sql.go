package groups

import (
	"cmp"
	"regexp"
	"strings"
)

var (
	// withoutQuotes drops the quotes around names, and the end of a statement.
	withoutQuotes = strings.NewReplacer("`", "", `"`, "", ";", "")
	// nameColumn matches a column that sets a part of the user's name. It captures the value before an alias, and the part.
	nameColumn = regexp.MustCompile(`^(?:(.*?)(?: as)? |\w+\.)?(user|username|domain|\*)$`)
	hasChoice  = regexp.MustCompile(`\b(or|union|select)\b`)
	// askedFor has the variables that hold each part of the name, in both series.
	askedFor = map[string]string{
		"user":     `%l?u|%\{user\}`,
		"username": `%l?[un]|%\{(user|username|user ?\| ?username)\}`,
		"domain":   `%l?d|%\{(domain|user ?\| ?domain)\}`,
	}
)

// parseSQL reads a SELECT. It may rename, unless each name that it returns must equal the one that was asked for.
func parseSQL(text string) query {
	text = strings.Join(strings.Fields(withoutQuotes.Replace(strings.ToLower(text))), " ")
	list, isSelect := strings.CutPrefix(text, "select ")
	if !isSelect {
		return query{condition: text, renames: text != ""}
	}
	columns, condition := splitColumns(strings.TrimPrefix(list, "distinct "))
	q := query{condition: condition}
	for _, column := range columns {
		match := nameColumn.FindStringSubmatch(column)
		if match != nil && !isAskedName(cmp.Or(match[1], column), match[2], condition) {
			q.renames = true
		}
	}
	return q
}

// isAskedName reports whether a value is that part of the name for which Dovecot has asked.
func isAskedName(value, part, condition string) bool {
	if part == "*" {
		return false
	}
	asked := `'(` + askedFor[part] + `)'`
	if isVariable, _ := regexp.MatchString(`^`+asked+`$`, value); isVariable {
		return true
	}
	isCompared, _ := regexp.MatchString(`(where|and) \(?`+regexp.QuoteMeta(value)+` ?= ?`+asked, condition) // an invalid text matches nothing
	return isCompared && !hasChoice.MatchString(condition)
}

// splitColumns cuts the text after SELECT at its outer commas, up to FROM.
func splitColumns(text string) (columns []string, condition string) {
	depth, quoted, start := 0, false, 0
	for i, c := range text {
		switch {
		case c == '\'':
			quoted = !quoted
		case quoted:
		case c == '(':
			depth++
		case c == ')':
			depth--
		case depth > 0:
		case c == ',':
			columns, start = append(columns, strings.TrimSpace(text[start:i])), i+1
		case strings.HasPrefix(text[i:], " from "):
			return append(columns, strings.TrimSpace(text[start:i])), text[i:]
		}
	}
	return append(columns, strings.TrimSpace(text[start:])), ""
}
