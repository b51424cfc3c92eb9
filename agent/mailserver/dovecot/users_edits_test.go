package dovecot

import (
	"errors"
	"strings"
	"testing"

	"roster/agent/mailserver/setup"
)

// In these texts, a line that begins with + is one that Roster adds.
func TestOnlyASinglePassdbAndUserdbGetTheLineThatLeadsToTheGuard(t *testing.T) {
	const added = "+  " + continueLine + "\n"
	for name, text := range map[string]string{
		"2.3":      "passdb {\n" + added + "  driver = sql\n}\n#userdb {\n#}\nuserdb { # ours\n" + added + "  driver = sql\n}\n",
		"2.4":      "passdb sql {\n" + added + "  query = %{user}\n  fields {\n    deny = yes\n  }\n}\nuserdb_skip = never\n",
		"a denial": "passdb {\n  deny = yes\n}\npassdb {\n" + added + "  # result_success = return\n}\n",
		"done":     "userdb {\n  result_success = continue-ok\n}\nuserdb {\n  skip = found\n  result_success=continue-ok\n}\n",
	} {
		before, want := strings.ReplaceAll(text, added, ""), strings.ReplaceAll(text, "+", "")
		got, err := continueLookups([]setup.File{{Text: before}})
		if err != nil || got[0].Text != want {
			t.Errorf("%s: got %v, %v", name, got, err)
		}
	}
}

func TestSeveralPassdbsAreLeftToTheOperator(t *testing.T) {
	files := []setup.File{{Text: "passdb {\n  result_success = continue-ok\n}\n"}, {Text: "passdb {\n  master = yes\n}\n"}}
	if got, err := continueLookups(files); !errors.Is(err, errSeveralDatabases) {
		t.Errorf("got %v, %v", got, err)
	}
}
