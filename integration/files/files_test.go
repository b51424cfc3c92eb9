// Package files checks the rules for every file that users write for Roster: the
// topology, the list of nodes and the agent's config.
package files

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf16"

	"roster/agent"
	"roster/fsm/topology"
	"roster/proto/strictyaml"
)

// file is one kind of file. Its text has a place for a string and a place for a number,
// and read returns both.
type file struct {
	name string
	text string
	read func(t *testing.T, src []byte) (text string, number uint32, err error)
}

var files = []file{
	{"topology", "name: x\npools:\n  - name: mail\n    services: [imap]\n    count: NUMBER\n    where:\n      rack: TEXT\n",
		func(_ *testing.T, src []byte) (string, uint32, error) {
			top, err := topology.Parse("topology.yaml", src)
			if err != nil {
				return "", 0, err
			}
			pool := top.GetPools()[0]
			return pool.GetWhere()["rack"].GetValues()[0], pool.GetCount(), nil
		}},
	{"list of nodes", "- id: node-1\n  capacity: NUMBER\n  labels:\n    rack: TEXT\n",
		func(_ *testing.T, src []byte) (string, uint32, error) {
			nodes, err := topology.ParseNodes("nodes.yaml", src)
			if err != nil {
				return "", 0, err
			}
			return nodes[0].GetLabels()["rack"], nodes[0].GetCapacity(), nil
		}},
	{"agent's config", "node: mail-1\ndir: data\nmembers: [\"127.0.0.1:7401\"]\ncapacity: NUMBER\nlabels:\n  rack: TEXT\n",
		func(t *testing.T, src []byte) (string, uint32, error) {
			path := filepath.Join(t.TempDir(), "agent.yaml")
			if err := os.WriteFile(path, src, 0o600); err != nil {
				t.Fatal(err)
			}
			config, err := agent.LoadConfig(path)
			return config.Claims.GetLabels()["rack"], config.Claims.GetCapacity(), err
		}},
}

func (f file) with(text, number string) string {
	return strings.NewReplacer("TEXT", text, "NUMBER", number).Replace(f.text)
}

// rule returns the rule that an error names. Empty: there is no error.
func rule(t *testing.T, err error) string {
	t.Helper()
	if err == nil {
		return ""
	}
	var fault *strictyaml.Error
	if !errors.As(err, &fault) || fault.Line == 0 || fault.Fix == "" {
		t.Errorf("no fault with a line and a fix: %v", err)
		return "none"
	}
	return fault.Rule
}

// YAML readers disagree about some values. Every file refuses these values. A value
// that is accepted means the same in every file.
func TestOneValueMeansTheSameInEveryFile(t *testing.T) {
	texts := map[string]string{ // the written value, and its meaning; empty: refused
		"a12": "a12", `"12"`: "12", `'no'`: "no", `"0143"`: "0143", `"12:30"`: "12:30", "1.2.3": "1.2.3", "ssd": "ssd",
		"12": "", "0143": "", "0x1f": "", "0o17": "", "1_000": "", "1e3": "", "1.50": "", "12:30": "", "2024-01-31": "",
		"no": "", "Yes": "", "on": "", "OFF": "", "true": "", "null": "", "~": "", "": "", ".inf": "", ".NaN": "",
	}
	for written, want := range texts {
		for _, f := range files {
			t.Run(fmt.Sprintf("text/%s/%s", written, f.name), func(t *testing.T) {
				have, _, err := f.read(t, []byte(f.with(written, "2")))
				if want != "" && (err != nil || have != want) {
					t.Errorf("read as %q: %v", have, err)
				}
				if r := rule(t, err); want == "" && r != strictyaml.RuleQuote && r != strictyaml.RuleKind {
					t.Errorf("read as %q: %v", have, err)
				}
			})
		}
	}
	numbers := map[string]uint32{ // 0: refused
		"2": 2, "143": 143, "2.0": 2, "143.00": 143,
		"0143": 0, "0x8f": 0, "0o17": 0, "0b11": 0, "1_000": 0, "1e3": 0, "2.5": 0, "2.000": 0, "2.": 0, "+2": 0, "-2": 0, `"2"`: 0, "2:30": 0, "two": 0, "": 0, "4294967298": 0,
	}
	for written, want := range numbers {
		for _, f := range files {
			t.Run(fmt.Sprintf("number/%s/%s", written, f.name), func(t *testing.T) {
				_, have, err := f.read(t, []byte(f.with("a", written)))
				if want != 0 && (err != nil || have != want) {
					t.Errorf("read as %d: %v", have, err)
				}
				if r := rule(t, err); want == 0 && r != strictyaml.RuleNumber && r != strictyaml.RuleKind {
					t.Errorf("read as %d: %v", have, err)
				}
			})
		}
	}
}

func TestOneFormIsTakenOrRefusedInEveryFile(t *testing.T) {
	for name, c := range map[string]struct {
		change func(string) string
		rule   string
	}{
		"mark of the byte order": {func(text string) string { return "\ufeff" + text }, ""},
		"line ends of Windows":   {func(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") }, ""},
		"UTF-16 of Windows":      {utf16Of, ""},
		"line ends of old Macs":  {func(text string) string { return strings.ReplaceAll(text, "\n", "\r") }, strictyaml.RuleCharacters},
		"a space of a web page":  {func(text string) string { return strings.Replace(text, "rack: a", "rack:\u00a0a", 1) }, strictyaml.RuleSyntax},
		"a code block's mark":    {func(text string) string { return "```yaml\n" + text + "```\n" }, strictyaml.RuleSyntax},
		"typographic quotes":     {func(text string) string { return strings.Replace(text, "rack: a", "rack: “a”", 1) }, strictyaml.RuleQuote},
		"no line end at the end": {strings.TrimSpace, ""},
		"a comment and a header": {func(text string) string { return "# mine\n---\n" + text }, ""},
		"a key that stands twice": {func(text string) string {
			return regexp.MustCompile(`( *)rack: a`).ReplaceAllString(text, "${1}rack: a\n${1}rack: b")
		}, strictyaml.RuleKeyOnce},
		"an anchor":          {func(text string) string { return strings.Replace(text, "rack: a", "rack: &x a", 1) }, ""},
		"a merge":            {func(text string) string { return strings.Replace(text, "rack: a", "<<: {rack: a}", 1) }, ""},
		"a tag":              {func(text string) string { return strings.Replace(text, "rack: a", "rack: !!str a", 1) }, strictyaml.RuleTag},
		"a block of text":    {func(text string) string { return strings.Replace(text, "rack: a", "rack: |\n        a", 1) }, ""},
		"a second document":  {func(text string) string { return text + "---\na: b\n" }, strictyaml.RuleOneDocument},
		"a tab":              {func(text string) string { return strings.Replace(text, "  rack: a", "\track: a", 1) }, strictyaml.RuleSyntax},
		"a character unseen": {func(text string) string { return strings.Replace(text, "rack: a", "rack: \u202ea", 1) }, strictyaml.RuleCharacters},
	} {
		for _, f := range files {
			t.Run(name+"/"+f.name, func(t *testing.T) {
				have, _, err := f.read(t, []byte(c.change(f.with("a", "2"))))
				if r := rule(t, err); r != c.rule || c.rule == "" && have != "a" {
					t.Errorf("want rule %q, read as %q: %v", c.rule, have, err)
				}
			})
		}
	}
}

// utf16Of returns a text in UTF-16, as Notepad saves it with the encoding "Unicode".
func utf16Of(text string) string {
	out := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(text)) {
		out = binary.LittleEndian.AppendUint16(out, unit)
	}
	return string(out)
}

func TestAnUnknownKeyGetsASuggestionInEveryFile(t *testing.T) {
	for _, f := range files {
		for key, typo := range map[string]string{"count:": "cuont:", "capacity:": "capactiy:"} {
			text := f.with("a", "2")
			if !strings.Contains(text, key) {
				continue
			}
			_, _, err := f.read(t, []byte(strings.Replace(text, key, typo, 1)))
			var fault *strictyaml.Error
			if !errors.As(err, &fault) || fault.Rule != strictyaml.RuleUnknownKey || !strings.Contains(fault.Fix, strings.TrimSuffix(key, ":")) {
				t.Errorf("%s: %v", f.name, err)
			}
		}
	}
}
