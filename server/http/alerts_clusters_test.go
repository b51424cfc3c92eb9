package http

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"roster/integration/rig/require"
)

// healthy has the values of a healthy cluster, for the series that the rules read.
var healthy = map[string]int{
	"roster_leader_known{": 1, `roster_status{state="floor_broken",`: 0, `roster_status{state="degraded",`: 0,
	`roster_service_ready_nodes{service="imap",`: 2, `roster_service_floor{service="imap",`: 1, "roster_leader_changes{": 0, "roster_mail_certificate_warnings{": 0,
	`roster_balancer_up{balancer="lb-1",`: 1, "roster_offline_user_groups{": 0, "roster_unsafe{": 0, `roster_verify_ok{verifier="office",`: 1,
	"roster_freezes{": 0, "roster_safe_mode{": 0, "roster_certificates_expiring{": 0, "roster_plans_pending{": 0, "roster_canary_failed{": 0,
	`roster_rollout{state="paused",`: 0, "roster_survives_unkept{": 0, `roster_members{state="silent",`: 0, `roster_members{state="diverged",`: 0,
}

// troubles has, for each alert, the values that must cause it.
var troubles = map[string]map[string]int{
	"RosterNoQuorum":              {"roster_leader_known{": 0, "roster_leads{": 0},
	"RosterFloorBroken":           {`roster_status{state="floor_broken",`: 1},
	"RosterNoBalancer":            {`roster_status{state="floor_broken",`: 1, `roster_balancer_up{balancer="lb-1",`: 0},
	"RosterServiceUnserved":       {`roster_service_ready_nodes{service="imap",`: 0},
	"RosterLeaderChanges":         {"roster_leader_changes{": 5},
	"RosterFrozen":                {"roster_freezes{": 1},
	"RosterMailStranded":          {"roster_stranded_messages{": 1},
	"RosterMailMayBeStranded":     {"roster_stranded_unknown_nodes{": 1},
	"RosterSafeMode":              {"roster_safe_mode{": 1},
	"RosterDegraded":              {`roster_status{state="degraded",`: 1},
	"RosterCertificateExpires":    {"roster_certificates_expiring{": 1},
	"RosterUsersOffline":          {"roster_offline_user_groups{": 64},
	"RosterUnsafe":                {"roster_unsafe{": 1},
	"RosterVerifyFails":           {`roster_verify_ok{verifier="office",`: 0},
	"RosterMailCertificate":       {"roster_mail_certificate_warnings{": 1},
	"RosterPlanWaits":             {"roster_plans_pending{": 1},
	"RosterCanaryFailed":          {"roster_canary_failed{": 1},
	"RosterRolloutPaused":         {`roster_rollout{state="paused",`: 1},
	"RosterHostNotBack":           {"roster_maintenance_overdue_nodes{": 1},
	"RosterMaintenanceStopped":    {"roster_maintenance_stopped{": 1},
	"RosterMaintenanceUnattended": {"roster_maintenance_unattended{": 1},
	// A host with a member is down for planned work, which causes no other alert.
	"RosterPlannedWorkLasts": {
		"roster_planned_work{": 1, `roster_status{state="degraded",`: 1, "roster_survives_unkept{": 1,
		`roster_members{state="silent",`: 1, "roster_planned_outage_members{": 1,
	},
	"RosterPromiseBroken":  {"roster_survives_unkept{": 1},
	"RosterMemberSilent":   {`roster_members{state="silent",`: 1},
	"RosterMemberDiverged": {`roster_members{state="diverged",`: 1},
	"RosterPoolOverloaded": {"roster_pool_limited{": 1},
	"RosterNodesMissing":   {"roster_pool_missing_nodes{": 2},
}

// scraped is a cluster of two members, as Prometheus sees it for 30 minutes.
type scraped struct {
	job, name string
	values    map[string]int
	// lost means that the members cannot be scraped after one minute. up is then the rest of
	// Prometheus' own series.
	lost bool
	up   string
	// leaderLost means that only the follower is scraped.
	leaderLost bool
}

func (c scraped) series() (all []map[string]string) {
	for member := range 2 {
		if c.leaderLost && member == 0 {
			continue
		}
		values := maps.Clone(healthy)
		values["roster_current{"] = 1
		values["roster_leads{"] = 1 - member
		values[fmt.Sprintf(`roster_info{cluster=%q,member="m%d",version="1",`, c.name, member)] = 1
		values["up{"] = 1
		maps.Copy(values, c.values)
		for name, value := range values {
			samples := fmt.Sprintf("%d+0x30", value)
			switch {
			case c.lost && name == "up{":
				samples = "1 " + c.up
			case c.lost:
				samples = fmt.Sprintf("%d stale", value)
			}
			all = append(all, map[string]string{"series": fmt.Sprintf(`%sjob=%q,instance="m%d.%[2]s.%[4]s"}`, name, c.job, member, c.name), "values": samples})
		}
	}
	return all
}

func TestEachAlertNamesTheOneOfTwoClustersThatHasTheTrouble(t *testing.T) {
	require.Real(t)
	require.Promtool(t)
	var file ruleFile
	if err := yaml.Unmarshal(alertRules, &file); err != nil {
		t.Fatal(err)
	}
	var tests []map[string]any
	// expect adds a test in which every rule is silent, except that alert has these labels.
	expect := func(name, at, alert, labels string, clusters ...scraped) {
		var series []map[string]string
		for _, c := range clusters {
			series = append(series, c.series()...)
		}
		var queries []map[string]any
		for _, rule := range file.Groups[0].Rules {
			samples := []map[string]any{}
			if rule.Alert == alert {
				samples = append(samples, map[string]any{"labels": labels, "value": 1})
			}
			queries = append(queries, map[string]any{"expr": "count by (job, cluster) (" + rule.Expr + ")", "eval_time": at, "exp_samples": samples})
		}
		tests = append(tests, map[string]any{"name": name, "interval": "1m", "input_series": series, "promql_expr_test": queries})
	}
	const labels = `{job="roster",cluster="sick"}`
	for _, well := range []scraped{{job: "roster", name: "well"}, {job: "other", name: "sick"}} {
		for _, rule := range file.Groups[0].Rules {
			if troubles[rule.Alert] == nil {
				t.Errorf("add %s to troubles", rule.Alert)
			}
			expect(rule.Alert, "2m", rule.Alert, labels, well, scraped{job: "roster", name: "sick", values: troubles[rule.Alert]})
		}
		expect("a drain that costs nothing", "2m", "", "", well, scraped{job: "roster", name: "sick", values: map[string]int{"roster_planned_work{": 1}})
		expect("a member fails beside a planned one", "2m", "RosterMemberSilent", labels, well,
			scraped{job: "roster", name: "sick", values: map[string]int{`roster_members{state="silent",`: 2, "roster_planned_outage_members{": 1}})
		expect("no member answers", "25m", "RosterNoQuorum", labels, well, scraped{job: "roster", name: "sick", lost: true, up: "0+0x30"})
		removed := scraped{job: "roster", name: "sick", lost: true, up: "stale"}
		expect("the targets have just vanished", "5m", "RosterNoQuorum", labels, well, removed)
		expect("the targets were removed", "25m", "", "", well, removed)
	}
	for _, rule := range file.Groups[0].Rules {
		expect(rule.Alert+" without the leader", "2m", rule.Alert, labels, scraped{job: "roster", name: "sick", values: troubles[rule.Alert], leaderLost: true})
	}
	expect("a follower is out of date", "2m", "", "",
		scraped{job: "roster", name: "sick", values: map[string]int{"roster_current{": 0, "roster_safe_mode{": 1}, leaderLost: true})
	expect("nothing was ever scraped", "2m", "RosterNoQuorum", "{}")

	runPromtool(t, tests)
}

func TestOneCausePagesOnceAndOnlyIfItLasts(t *testing.T) {
	require.Real(t)
	require.Promtool(t)
	all := func(alerts ...string) map[string]int {
		values := map[string]int{}
		for _, alert := range alerts {
			maps.Copy(values, troubles[alert])
		}
		return values
	}
	lostDatabase := all("RosterFloorBroken", "RosterServiceUnserved", "RosterUsersOffline", "RosterSafeMode", "RosterVerifyFails", "RosterMailStranded")
	var tests []map[string]any
	for _, c := range []struct {
		name   string
		values map[string]int
		// samples is how long the trouble lasts, in steps of 5 s.
		samples int
		pages   string
	}{
		{"the database restarts", lostDatabase, 8, ""},
		{"the database stays away", lostDatabase, 200, "RosterFloorBroken"},
		{"all balancers are dead", all("RosterNoBalancer", "RosterVerifyFails"), 200, "RosterNoBalancer"},
		{"one of two balancers is dead", map[string]int{`roster_balancer_up{balancer="lb-2",`: 0, `roster_status{state="degraded",`: 1}, 200, ""},
		{"a host with queued mail is not back", all("RosterHostNotBack", "RosterMailStranded", "RosterMailMayBeStranded"), 200, "RosterHostNotBack"},
	} {
		series := scraped{job: "roster", name: "sick", values: c.values}.series()
		for _, one := range series {
			name, _, _ := strings.Cut(one["series"], "job=")
			value, _, _ := strings.Cut(one["values"], "+")
			one["values"] = value + "+0x200"
			if _, isTrouble := c.values[name]; isTrouble {
				one["values"] = fmt.Sprintf("%s+0x%d %d+0x200", value, c.samples, healthy[name])
			}
		}
		samples := []map[string]any{}
		if c.pages != "" {
			samples = append(samples, map[string]any{"labels": fmt.Sprintf("{alertname=%q}", c.pages), "value": 1})
		}
		query := map[string]any{"expr": `count by (alertname) (max_over_time(ALERTS{severity="page",alertstate="firing"}[15m]))`, "eval_time": "15m", "exp_samples": samples}
		tests = append(tests, map[string]any{"name": c.name, "interval": "5s", "input_series": series, "promql_expr_test": []any{query}})
	}
	rules := filepath.Join(t.TempDir(), "rules.yaml")
	if err := os.WriteFile(rules, alertRules, 0o600); err != nil {
		t.Fatal(err)
	}
	runPromtool(t, tests, rules)
}

func runPromtool(t *testing.T, tests []map[string]any, ruleFiles ...string) {
	t.Helper()
	file := map[string]any{"tests": tests}
	if len(ruleFiles) > 0 {
		file["rule_files"], file["evaluation_interval"] = ruleFiles, "5s"
	}
	text, err := yaml.Marshal(file)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "tests.yaml")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", path).CombinedOutput(); err != nil {
		lines := strings.Split(string(out), "\n")
		t.Errorf("%v\n%s", err, strings.Join(lines[:min(len(lines), 40)], "\n"))
	}
}
