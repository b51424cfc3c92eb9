package postgres

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func write(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestASettingThatIsOffOrMissingIsTooLong(t *testing.T) {
	got := tooLong(map[string]int{"idle_in_transaction_session_timeout": 0, "tcp_keepalives_idle": 7200, "tcp_keepalives_interval": 1})
	if want := []string{"idle_in_transaction_session_timeout", "tcp_keepalives_count", "tcp_keepalives_idle"}; !slices.Equal(got, want) {
		t.Errorf("too long are %v", got)
	}
}

func TestOnlyAReadableConfigSaysThatAStoreNeedsNoTest(t *testing.T) {
	if r := Timeouts(t.Context(), write(t, `{"@type":"MySql"}`), nil); r.GetPostgresql() || r.GetUnknown() != "" {
		t.Errorf("MySQL gives %v", r)
	}
	for _, config := range []string{`{"authSecret": hunter2`, `{"@type":"PostgreSql"}`} {
		if r := Timeouts(t.Context(), write(t, config), nil); r.GetUnknown() == "" || strings.Contains(r.GetUnknown(), "hunter2") {
			t.Errorf("%s gives %v", config, r)
		}
	}
}

func TestThePasswordComesFromWhereStalwartReadsIt(t *testing.T) {
	file, variables := write(t, "word\n"), map[string]string{"DB": "word"}
	for _, from := range []secret{{Type: "Value", Secret: "word"}, {Type: "EnvironmentVariable", VariableName: "DB"}, {Type: "File", FilePath: file}} {
		if got, err := (store{AuthSecret: from, owner: uint32(os.Geteuid())}).password(variables); got != "word" || err != nil {
			t.Errorf("%s gives %q, %v", from.Type, got, err)
		}
	}
	ofAnotherUser := store{AuthSecret: secret{Type: "File", FilePath: file}, owner: uint32(os.Geteuid()) + 1}
	if got, err := ofAnotherUser.password(nil); got != "" || err == nil {
		t.Errorf("another user's config gets %q, %v", got, err)
	}
}
