package conventions

import (
	"go/ast"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const homesFolder = "agent/internal/mailserver/"

// homes are the mail servers that have a preset.
var homes = []string{"apache", "cyrus", "dovecot", "postfix", "radicale"}

// toolFolders has the only folder that may run each tool.
var toolFolders = map[string]string{
	"postconf": "postfix/postconf", "postmulti": "postfix", "postqueue": "postfix", "postsuper": "postfix", "postcat": "postfix",
	"doveconf": "dovecot/doveconf", "doveadm": "dovecot",
}

// mayNameHomes are the other files that may import a home.
var mayNameHomes = []string{
	"agent/internal/mailserver/known/known.go", "agent/internal/mailserver/simulated/simulated.go", "agent/daemon/preset/released.go",
}

func isInAHome(dir string) bool {
	return slices.ContainsFunc(homes, func(home string) bool { return within(dir, homesFolder+home) })
}

func TestOnlyItsHomeKnowsAMailServer(t *testing.T) {
	for _, s := range sources(t) {
		if !within(s.dir, "agent") || strings.HasSuffix(s.name, "_test.go") {
			continue
		}
		file := s.dir + "/" + s.name
		isOutside := !isInAHome(s.dir) && !slices.Contains(mayNameHomes, file)
		for node := range ast.Preorder(s.file) {
			literal, is := node.(*ast.BasicLit)
			if !is {
				continue
			}
			text, _ := strconv.Unquote(literal.Value)
			if folder, isTool := toolFolders[text]; isTool && !within(s.dir, homesFolder+folder) {
				t.Errorf("%s runs %s: only %s may", file, text, homesFolder+folder)
			}
			namesHome := slices.Contains(homes, text) || isInAHome(strings.TrimPrefix(text, "roster/"))
			if namesHome && isOutside {
				t.Errorf("%s names %s: ask an interface of package mailserver", file, text)
			}
		}
	}
}
