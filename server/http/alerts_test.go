package http

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"roster/integration/rig/require"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

type ruleFile struct {
	Groups []struct {
		Name  string
		Rules []struct {
			Alert       string
			Expr        string
			For         string
			Labels      map[string]string
			Annotations map[string]string
		}
	}
}

// missingSeries returns the series of a query that /metrics does not have.
func missingSeries(query, metrics string) (missing []string) {
	for _, name := range regexp.MustCompile(`\broster_[a-z_]+`).FindAllString(query, -1) {
		if !strings.Contains(metrics, "# TYPE "+name+" ") {
			missing = append(missing, name)
		}
	}
	return missing
}

// An alert on a series that does not exist never fires, and nobody notices.
func TestEveryAlertIsOnASeriesThatThereIsAndInAWordOfStatus(t *testing.T) {
	var file ruleFile
	if err := yaml.Load(alertRules, &file, yaml.WithKnownFields()); err != nil {
		t.Fatal(err)
	}
	metrics := metricsOf(t)
	words := map[string]bool{}
	for _, name := range v1.StatusState_name {
		words[lower(name, "STATUS_STATE_")] = true
	}
	covered := map[string]bool{}
	rollouts := map[string]bool{}
	for _, name := range v1.RolloutState_name {
		rollouts[lower(name, "ROLLOUT_STATE_")] = true
	}
	members := map[string]bool{}
	for _, name := range v1.MemberState_name {
		members[lower(name, "MEMBER_STATE_")] = true
	}
	states := regexp.MustCompile(`(roster_[a-z_]+)\{state="([a-z_]+)"`)
	for _, rule := range file.Groups[0].Rules {
		for _, name := range missingSeries(rule.Expr, metrics) {
			t.Errorf("%s: there is no series %s", rule.Alert, name)
		}
		for _, m := range states.FindAllStringSubmatch(rule.Expr, -1) {
			if known := map[string]map[string]bool{"roster_status": words, "roster_rollout": rollouts, "roster_members": members}[m[1]]; !known[m[2]] {
				t.Errorf("%s: %q is no state of %s", rule.Alert, m[2], m[1])
			}
		}
		if !words[rule.Labels["state"]] || rule.Labels["severity"] == "" || rule.Annotations["summary"] == "" || rule.Annotations["description"] == "" {
			t.Errorf("%s: labels %v, annotations %v", rule.Alert, rule.Labels, rule.Annotations)
		}
		covered[rule.Labels["state"]] = true
	}
	for word := range words {
		if word != "ok" && word != "unknown" && !covered[word] {
			t.Errorf("no alert for the word %s", word)
		}
	}
}

// An operator who gets an alert searches the page for its name, or for the first word
// of the status.
func TestEveryAlertAndEveryWordOfStatusHasItsSectionOfThePageForTheNight(t *testing.T) {
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "troubleshoot", "emergency.md"))
	if err != nil {
		t.Fatal(err)
	}
	var file ruleFile
	if err := yaml.Load(alertRules, &file, yaml.WithKnownFields()); err != nil {
		t.Fatal(err)
	}
	section := func(name string) {
		t.Helper()
		_, rest, found := strings.Cut(string(page), "# "+name+"\n")
		if text, _, _ := strings.Cut(rest, "\n#"); !found || strings.TrimSpace(text) == "" {
			t.Errorf("docs/troubleshoot/emergency.md has no section %q, or nothing in it", name)
		}
	}
	for _, rule := range file.Groups[0].Rules {
		section(rule.Alert)
	}
	for state := range v1.StatusState_name {
		if state := v1.StatusState(state); state != v1.StatusState_STATUS_STATE_UNSPECIFIED {
			section(reasons.State(state))
		}
	}
	if !strings.Contains(string(alertRules), "docs/troubleshoot/emergency.md") {
		t.Error("the rules do not say where their alerts are explained")
	}
}

func TestPromtoolAcceptsTheAlertRules(t *testing.T) {
	require.Real(t)
	require.Promtool(t)
	file := filepath.Join(t.TempDir(), "alerts.rules.yaml")
	if err := os.WriteFile(file, alertRules, 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), "promtool", "check", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// lower returns the label of an enum value.
func lower(name, prefix string) string {
	return strings.Replace(strings.ToLower(strings.TrimPrefix(name, prefix)), "unspecified", "unknown", 1)
}
