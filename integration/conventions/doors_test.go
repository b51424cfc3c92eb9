package conventions

import (
	"go/ast"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// mayUseContextValues are the files whose values belong to a request, and pass through gRPC or net/http.
var mayUseContextValues = []string{
	"client/repeat.go", "client/watch.go", "server/trust/auth/auth.go", "server/http/access.go", "cmd/internal/ui/guard.go",
}

func TestNoArgumentTravelsInAContext(t *testing.T) {
	for _, s := range product(t) {
		file := s.dir + "/" + s.name
		for node := range ast.Preorder(s.file) {
			if name, is := node.(*ast.SelectorExpr); is && name.Sel.Name == "WithValue" && !slices.Contains(mayUseContextValues, file) {
				t.Errorf("%s puts a value into a context; fix: use an argument, a field of a config, or a method", file)
			}
		}
	}
}

func TestNoPackageHasAnInitFunction(t *testing.T) {
	for _, s := range product(t) {
		for _, declaration := range s.file.Decls {
			f, is := declaration.(*ast.FuncDecl)
			if is && f.Recv == nil && f.Name.Name == "init" && !strings.HasSuffix(s.name, ".pb.go") {
				t.Errorf("%s/%s has a function init; fix: export the name that another package needs", s.dir, s.name)
			}
		}
	}
}

// loginCommand matches the beginning of a command that logs in. saslClient matches a library's way to do that.
var (
	loginCommand = regexp.MustCompile(`^"(\w+ )?(LOGIN |PASS |AUTH (PLAIN|LOGIN)|AUTHENTICATE )`)
	saslClient   = regexp.MustCompile(`^(New(Plain|Login)Client|PlainAuth)$`)
)

func TestOnlyOnePackageLogsInAtAMailPort(t *testing.T) {
	for _, s := range product(t) {
		if s.dir == "internal/mail/mailclient" || within(s.dir, "integration") {
			continue
		}
		for node := range ast.Preorder(s.file) {
			text, isText := node.(*ast.BasicLit)
			name, isName := node.(*ast.SelectorExpr)
			if isText && loginCommand.MatchString(text.Value) || isName && saslClient.MatchString(name.Sel.Name) {
				t.Errorf("%s/%s logs in by itself; fix: use mailclient.Conn.Login", s.dir, s.name)
			}
		}
	}
}
