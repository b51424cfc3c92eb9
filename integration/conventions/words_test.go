package conventions

import (
	"go/ast"
	"go/token"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// retiredWords are second names of a state, and terms that only the code needs. JSON keeps them.
// docs/start/concepts.md has the words that people read.
var retiredWords = regexp.MustCompile(`(?i)\b(impaired|not ready|failing|is false|silent|silence|gone|settled|no margin|` +
	`generations?|capability|heard|signals?|grades?|verdicts?|epochs?|claims?|its set|in force)\b`)

// forScripts matches the names of flags, and keys of JSON in quotes.
var forScripts = regexp.MustCompile("--[a-z-]+|\"[a-z_]+\"|`[a-z_]+`")

func checkWords(t *testing.T, where, text string) {
	t.Helper()
	if word := retiredWords.FindString(forScripts.ReplaceAllString(text, "")); word != "" {
		t.Errorf("%s has the word %q in %q; fix: use a term of docs/start/concepts.md, or say what happens", where, word, text)
	}
}

func TestNoReasonHasARetiredWord(t *testing.T) {
	action := regexp.MustCompile(`\{\{.*?\}\}`)
	texts := 0
	for _, s := range product(t) {
		if s.dir != "proto/reasons" {
			continue
		}
		for node := range ast.Preorder(s.file) {
			literal, is := node.(*ast.BasicLit)
			if !is || literal.Kind != token.STRING {
				continue
			}
			// A single word is a code, or the value of an argument.
			if text, _ := strconv.Unquote(literal.Value); strings.Contains(text, " ") {
				texts++
				checkWords(t, s.name, action.ReplaceAllString(text, " "))
			}
		}
	}
	if texts < 500 {
		t.Errorf("only %d texts were looked at", texts)
	}
}

func TestNoHelpTextHasARetiredWord(t *testing.T) {
	for line := range strings.Lines(page(t, "docs/reference/cli.md")) { // generated from the program itself
		checkWords(t, "the help", line)
	}
}

// A text with one word may be a value of JSON, so this looks only at longer ones. The tests in a browser
// check the words for states.
func TestTheWebPageHasNoRetiredWord(t *testing.T) {
	comment := regexp.MustCompile(`(?m)(^|\s)// .*$`)
	literal := regexp.MustCompile("\"[^\"\n]*\"|`[^`\n]*`")
	value := regexp.MustCompile(`\$\{.*?(\}|$)|^.*\}`)
	names, err := filepath.Glob(filepath.Join(root, "server/http/page/*.js"))
	if err != nil || len(names) < 20 {
		t.Fatalf("the page has the scripts %v: %v", names, err)
	}
	for _, name := range names {
		name = "server/http/page/" + filepath.Base(name)
		for _, text := range literal.FindAllString(comment.ReplaceAllString(page(t, name), ""), -1) {
			if strings.Contains(text, " ") {
				checkWords(t, name, value.ReplaceAllString(text[1:len(text)-1], " "))
			}
		}
	}
}

// The page cannot call Go, so it has a copy of the words.
func TestTheWebPageHasTheWordsOfTheCommands(t *testing.T) {
	script := page(t, "server/http/page/health.js")
	source := page(t, "proto/reasons/service_state.go")
	quoted := regexp.MustCompile(`"[^"]*"`)
	for _, line := range regexp.MustCompile(`(?m)^\t(Word\w+ += |"[a-z-]+": +\{).*$`).FindAllString(source, -1) {
		for _, text := range quoted.FindAllString(line, -1) {
			if !strings.Contains(script, text) {
				t.Errorf("health.js lacks %s", text)
			}
		}
	}
}
