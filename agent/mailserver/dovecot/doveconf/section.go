package doveconf

import "strings"

// Section is the whole config, or a block such as `service imap-login { … }`. The methods accept nil.
type Section struct {
	Kind, Name string
	Values     map[string]string
	Sections   []*Section
}

// Parse reads the usual output of doveconf.
func Parse(text string) *Section {
	open := []*Section{{Values: map[string]string{}}}
	for text != "" {
		var line string
		line, text, _ = strings.Cut(text, "\n")
		line = strings.TrimSpace(line)
		inner := open[len(open)-1]
		if strings.HasPrefix(line, "#") {
			continue
		}
		if key, value, isSetting := strings.Cut(line, " ="); isSetting {
			inner.Values[key], text = readValue(value, text)
		} else if title, opens := strings.CutSuffix(line, " {"); opens {
			kind, name, _ := strings.Cut(title, " ")
			s := &Section{Kind: kind, Name: unquoted(name), Values: map[string]string{}}
			inner.Sections, open = append(inner.Sections, s), append(open, s)
		} else if line == "}" && len(open) > 1 {
			open = open[:len(open)-1]
		}
	}
	return open[0]
}

// readValue returns a value that begins in one line, and the text after its last line. After `<<EOD`, it has the
// following lines, up to one with that word.
func readValue(first, after string) (value, rest string) {
	marker, hasLines := strings.CutPrefix(strings.TrimSpace(first), "<<")
	if !hasLines {
		return unquoted(first), after
	}
	var lines []string
	for after != "" {
		var line string
		if line, after, _ = strings.Cut(after, "\n"); line == marker {
			break
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n"), after
}

var escapes = strings.NewReplacer(`\\`, `\`, `\"`, `"`, `\'`, `'`)

func unquoted(text string) string {
	text = strings.TrimSpace(text)
	if len(text) > 1 && text[0] == '"' && text[len(text)-1] == '"' {
		return escapes.Replace(text[1 : len(text)-1])
	}
	return text
}

// Get returns a setting, or "". It also finds the other spellings of Dovecot 2.4: port as
// inet_listener_port, and ssl_server_cert_file as cert_file in the block ssl_server.
func (s *Section) Get(key string) string {
	if s == nil {
		return ""
	}
	for _, inner := range s.Sections {
		if short, fits := strings.CutPrefix(key, inner.Kind+"_"); fits && inner.Name == "" && inner.Get(short) != "" {
			return inner.Get(short)
		}
	}
	if value, has := s.Values[key]; has {
		return value
	}
	return s.Values[s.Kind+"_"+key]
}

// List returns the words of a setting.
func (s *Section) List(key string) []string {
	return strings.Fields(strings.ReplaceAll(s.Get(key), ",", " "))
}

// Each returns the blocks of one kind that are directly in s.
func (s *Section) Each(kind string) (all []*Section) {
	if s == nil {
		return nil
	}
	for _, inner := range s.Sections {
		if inner.Kind == kind {
			all = append(all, inner)
		}
	}
	return all
}

// Find returns the block with a kind and a name, or nil.
func (s *Section) Find(kind, name string) *Section {
	for _, inner := range s.Each(kind) {
		if inner.Name == name {
			return inner
		}
	}
	return nil
}
