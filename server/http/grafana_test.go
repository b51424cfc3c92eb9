package http

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"roster/integration/rig/require"
)

// boardQueries returns the queries of the Grafana board, by panel.
func boardQueries(t *testing.T) map[string][]string {
	t.Helper()
	var board struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	if err := json.Unmarshal(grafanaDashboard, &board); err != nil {
		t.Fatal(err)
	}
	queries := map[string][]string{}
	for _, p := range board.Panels {
		for _, target := range p.Targets {
			queries[p.Title] = append(queries[p.Title], target.Expr)
		}
	}
	if len(queries) == 0 {
		t.Fatal("the board has no panels")
	}
	return queries
}

func TestEveryPanelOfTheBoardShowsASeriesThatExists(t *testing.T) {
	metrics := metricsOf(t)
	for title, queries := range boardQueries(t) {
		for _, query := range queries {
			if !strings.Contains(query, `cluster="$cluster"`) {
				t.Errorf("%s mixes the clusters of one Prometheus", title)
			}
			for _, name := range missingSeries(query, metrics) {
				t.Errorf("%s: there is no series %s", title, name)
			}
		}
	}
}

func TestPromtoolAcceptsTheQueriesOfTheBoard(t *testing.T) {
	require.Real(t)
	require.Promtool(t)
	var rules []map[string]string
	for _, queries := range boardQueries(t) {
		for _, query := range queries {
			rules = append(rules, map[string]string{"record": "board:query", "expr": query})
		}
	}
	text, err := yaml.Marshal(map[string]any{"groups": []any{map[string]any{"name": "board", "rules": rules}}})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "board.yaml")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), "promtool", "check", "rules", "--lint=none", file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
