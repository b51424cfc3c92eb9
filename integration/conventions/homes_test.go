package conventions

import (
	"go/ast"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const homesFolder = "agent/mailserver/"

// homes are the mail servers that Roster knows.
var homes = []string{"apache", "cyrus", "dovecot", "postfix", "radicale", "stalwart"}

// toolFolders has the only folder that may run each tool.
var toolFolders = map[string]string{
	"postconf": "postfix/postconf", "postmulti": "postfix", "postqueue": "postfix", "postsuper": "postfix", "postcat": "postfix",
	"doveconf": "dovecot/doveconf", "doveadm": "dovecot",
}

// mayNameHomes are the other files and folders that may name or import each home.
var mayNameHomes = []string{"agent/mailserver/known/known.go", "agent/mailserver/simulated"}

// mayNameStalwart may also name that home, which has a driver of its own.
var mayNameStalwart = []string{
	"agent/config/drivers.go", // the table of drivers
	"agent/setup.go",          // the command line's way to a takeover
}

// homeOf returns the home that contains a folder, or "".
func homeOf(dir string) string {
	for _, home := range homes {
		if within(dir, homesFolder+home) {
			return home
		}
	}
	return ""
}

// mayName reports whether a file may name or import a home.
func mayName(file, home string) bool {
	isIn := func(place string) bool { return within(file, place) }
	if homeOf(file) != "" || slices.ContainsFunc(mayNameHomes, isIn) {
		return true
	}
	return home == "stalwart" && slices.ContainsFunc(mayNameStalwart, isIn)
}

func TestOnlyItsHomeKnowsAMailServer(t *testing.T) {
	for _, s := range sources(t) {
		if !within(s.dir, "agent") || strings.HasSuffix(s.name, "_test.go") {
			continue
		}
		file := s.dir + "/" + s.name
		for node := range ast.Preorder(s.file) {
			literal, is := node.(*ast.BasicLit)
			if !is {
				continue
			}
			text, _ := strconv.Unquote(literal.Value)
			if folder, isTool := toolFolders[text]; isTool && !within(s.dir, homesFolder+folder) {
				t.Errorf("%s runs %s: only %s may", file, text, homesFolder+folder)
			}
			named := homeOf(strings.TrimPrefix(text, "roster/"))
			if slices.Contains(homes, text) {
				named = text
			}
			if named != "" && !mayName(file, named) {
				t.Errorf("%s names %s: ask an interface of package mailserver", file, text)
			}
		}
	}
}

// One series can then be changed or deleted without reading the other.
func TestOnlyStalwartsDriverKnowsTheFolderOf016(t *testing.T) {
	const home = homesFolder + "stalwart"
	for _, s := range sources(t) {
		if !strings.HasPrefix(s.dir, home+"/") || within(s.dir, home+"/v016") {
			continue
		}
		for _, imp := range s.file.Imports {
			path, _ := strconv.Unquote(imp.Path.Value)
			if within(path, "roster/"+home+"/v016") {
				t.Errorf("%s/%s imports %s: call it from %s", s.dir, s.name, path, home)
			}
		}
	}
}
