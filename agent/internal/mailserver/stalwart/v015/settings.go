package v015

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"
)

// settings are the keys and values of 0.15 in Stalwart's own form: flat keys,
// array indexes with four digits, and values as the text in the file.
type settings map[string]string

// parseSettings parses a TOML file. It uses the library's syntax tree, because
// decoded numbers would lose their text: a password may be 1.10.
func parseSettings(text []byte) (settings, error) {
	s := make(settings)
	p := unstable.Parser{}
	p.Reset(text)
	table, tables := "", make(map[string]int)
	for p.NextExpression() {
		switch e := p.Expression(); e.Kind {
		case unstable.Table:
			table = path(e.Key()) + "."
		case unstable.ArrayTable:
			name := path(e.Key())
			table = fmt.Sprintf("%s.%04d.", name, tables[name])
			tables[name]++
		case unstable.KeyValue:
			s.add(table+path(e.Key()), e.Value())
		}
	}
	if err := p.Error(); err != nil {
		return nil, err
	}
	return s, nil
}

func path(keys unstable.Iterator) string {
	var parts []string
	for keys.Next() {
		parts = append(parts, string(keys.Node().Data))
	}
	return strings.Join(parts, ".")
}

func (s settings) add(key string, value *unstable.Node) {
	children := value.Children()
	switch value.Kind {
	case unstable.Array:
		for i := 0; children.Next(); i++ {
			s.add(fmt.Sprintf("%s.%04d", key, i), children.Node())
		}
	case unstable.InlineTable:
		for children.Next() {
			s.add(key+"."+path(children.Node().Key()), children.Node().Value())
		}
	default:
		s[key] = string(value.Data)
	}
}

// text returns the settings in Stalwart's format, one key per line. Stalwart's parser
// does not follow TOML's escape rules, so the output has no escape sequences.
func (s settings) text() (string, error) {
	var text strings.Builder
	for _, key := range slices.Sorted(maps.Keys(s)) {
		value := s[key]
		quote := `"`
		if strings.ContainsAny(value, "\"\\\n") {
			quote = `'''`
			if strings.Contains(value, quote) || strings.HasSuffix(value, "'") || strings.HasPrefix(value, "\n") {
				return "", fmt.Errorf("the value of %s has quotes that cannot be written for Stalwart: keep it in a file, and write %%{file:PATH}%%", key)
			}
		}
		fmt.Fprintf(&text, "%s = %s%s%s\n", quoted(key), quote, value, quote)
	}
	return text.String(), nil
}

var bareKey = regexp.MustCompile(`^[\w-]+$`)

// quoted returns a key with quotes around the parts that need them.
func quoted(key string) string {
	parts := strings.Split(key, ".")
	for i, part := range parts {
		if !bareKey.MatchString(part) {
			parts[i] = `"` + part + `"`
		}
	}
	return strings.Join(parts, ".")
}

// list returns the values of a key: one value, or those of an array in order.
func (s settings) list(key string) []string {
	if value, ok := s[key]; ok {
		return []string{value}
	}
	var values []string
	for _, k := range slices.Sorted(maps.Keys(s)) {
		if rest, ok := strings.CutPrefix(k, key+"."); ok && !strings.Contains(rest, ".") {
			values = append(values, s[k])
		}
	}
	return values
}

// has reports whether the key, or any key below it, exists.
func (s settings) has(key string) bool {
	for k := range s {
		if k == key || strings.HasPrefix(k, key+".") {
			return true
		}
	}
	return false
}

// set replaces the value of a key with an array.
func (s settings) set(key string, values []string) {
	maps.DeleteFunc(s, func(k, _ string) bool { return k == key || strings.HasPrefix(k, key+".") })
	for i, value := range values {
		s[fmt.Sprintf("%s.%04d", key, i)] = value
	}
}

// expand replaces %{env:NAME}% in the settings that this driver reads:
// listeners, host name and node id.
func (s settings) expand(env map[string]string) {
	for key, value := range s {
		if strings.HasPrefix(key, "server.") || strings.HasPrefix(key, "cluster.") {
			for name, content := range env {
				value = strings.ReplaceAll(value, "%{env:"+name+"}%", content)
			}
			s[key] = value
		}
	}
}
