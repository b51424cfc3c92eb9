package reasons

import (
	"cmp"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/template/parse"

	v1 "roster/proto/roster/v1"
)

var update = flag.Bool("update", false, "write docs/reference/reasons.md")

// page lists all codes with example texts, so that people can check the English.
const page = "../../docs/reference/reasons.md"

// leftOut is the sample of an argument that does not go with the others.
const leftOut = "-"

// samples has example values for arguments: for all codes, for those with one first word, or for a single code.
var samples = map[string]string{
	"action": "drain", "actor": "anna", "changes": "7", "slowest": "400ms", "flags": "--profile relaxed", "by": "same_zone", "duration": "5m", "eligible": "2", "failures": "3", "floor": "2", "got": "1", "has": "no",
	"keepers": "mail-1,mail-2", "key": "nodes", "label": "egress", "labels": "rack", "least": "true", "limit": "2", "member_of": "web", "members": "2",
	"lost": "mail-4", "others": "mail-5", "unchecked": "mail-3", "more": "4", "node": "mail-3", "nodes": "mail-3,mail-4", "part": "zone=a1", "percent": "30", "place": "zone=a1", "policy": "repair", "pool": "mailbox",
	"pools": "files,web", "ready": "1", "registered": "5", "restarts": "jmap", "scope": "pool:web", "service": "imap", "services": "imap,jmap",
	"VERIFY_AWAITED mailbox": "true", "incident": "3", "routes": "true", "DAEMON_FAILS held": leftOut, "again": "true", "planned": "true",
	"sessions": "12", "messages": "7", "open": "imap=2,jmap=1", "silent": "4", "similar": "mail-1", "since": "2030-01-01T11:55:00Z", "size": "3", "slots": "1", "stand_in": "true", "stand_ins": "1",
	"state": "down", "text": "disks are replaced", "timeout": "7m", "until": "2030-01-01T12:00:00Z", "values": "yes", "wanted": "serving", "weight": "2",
	"weights": "6", "before": "3", "missing": "m3", "promise": "zones", "yaml": "{name: imap-elsewhere, services: [imap], count: 1}", "detail": "address in use",

	"ended": "40", "surplus": "60", "slow": "true", "steering": "true", "idle": "30s", "room": "mail-1,mail-2", "share": "20", "SESSIONS_UNEVEN sessions": "41",
	"SESSIONS_STAY idle": leftOut, "AGENT_ENDS_NO_SESSIONS why": "old", "BALANCER_LAGS name": "lb-1",
	"PLAN_APPROVED service": leftOut, "PLAN_REJECTED moves": leftOut, "fullest": "mail-3", "rebalances": "true", "NODES_OVERLOADED load": "3280", "NODES_OVERLOADED percent": "164",

	"NUMBER_READ_AS written": "2.500", "NUMBER_READ_AS line": "3", "decimal": "2.5", "thousands": "2500",
	"REPLAY_READS_DATE written": "3/4/2026 08:00", "REPLAY_READS_DATE line": "2", "REPLAY_READS_DATE date": "3 April 2026", "REPLAY_READS_DATE other": "4 March 2026",
	"load": "9100", "metric": "sessions", "target": "2000", "max": "6", "during": "rollout", "window": "10m", "POOL_LACKS_NODES missing": "2", "POOL_LACKS_NODES needed": "5",
	"capped": "mail-3", "FIGURE_CAPPED reported": "50000", "POOL_AT_MAX reported": "50000", "POOL_LACKS_NODES reported": "50000", "POOL_WAITS reported": "50000", "POOL_OVERLOADED reported": "50000",
	"SIZE_FOLLOWS_LOAD reported": "50000", "SIZE_GIVEN_AWAY reported": "50000", "ABOVE_TARGET reported": "50000", "POOL_OVERLOADED needed": "5",
	"POOL_AT_MAX needed": "7", "POOL_SCALES most": "5", "POOL_MAY_SHRINK least": "2", "ABOVE_TARGET percent": "152", "ABOVE_TARGET ready": "3", "SIZE_GIVEN_AWAY to": "mx",

	"ALSO_RUNS_TASK service": "housekeeping", "ALWAYS_ON_NEEDS_POOL service": "smtp-outbound", "EFFECT_TASK_WAITS services": "housekeeping",
	"OWNERS_UNTESTED cause": "config", "EVENT_USERS_MOVED groups": "08-0a 8b", "EVENT_USERS_MOVED from": "mail-1", "EVENT_USERS_MOVED cause": "drain",
	"HOST missing": leftOut, "SIMILAR_NAMES similar": "mail-01",

	"NODE label": "zone", "NODE values": "a1", "NODE has": "a2", "STORE label": "zone", "STORE value": "b7", "STORE values": "a1,a2",
	"WORSE_NODES_LEFT_OUT ready": "3", "WORSE_NODES_LEFT_OUT count": "2", "WORSE_NODES_LEFT_OUT floor": "3",

	"only_zones": "true",

	"item": "backup", "items": "on-call,mail-backup", "NEEDS_PERSON item": "on-call", "ITEM_UNSAFE item": "safety", "ITEM_STEP step": "backup",
	"outdated": "true", "settings": "tcp_keepalives_idle", "TOO_FEW_MEMBERS count": "1", "MEMBERS_TOGETHER members": "m1,m2",
	"PROFILE_NOT_WAN members": "m1,m2", "NIGHTLY members": "m1", "PLACE_LOSS_HARMS label": "zone", "BACKUP address": "10.0.0.9",

	"maybe": "true", "asked": "true", "STAND_IN_FOR_FLOOR sick": "true", "DAEMON_FAILS sick": "true", "SERVICE_ON_NODE sick": "true", "EVENT sick": "true", "software": "postfix", "daemon": "postfix", "domain": "example.net", "deferred": "5", "held": "2", "series": "1.0", "SERIES_CONFLICT other": "0.16", "SERIES_CONFLICT nodes": "mail-1,mail-2",
	"NEEDS_RESTART version": "3.7.11", "NODE_DRAINING why": "queue", "QUEUE_CANNOT_MOVE why": "serves", "QUEUE_CANNOT_MOVE service": "smtp-inbound", "QUEUE_TARGET_UNFIT why": "sends",
	"QUEUE_MOVING to": "mail-1", "QUEUE_RELAY_REFUSED to": "mail-1", "QUEUE_MOVE_RUNS to": "mail-1", "EVENT_QUEUE_MOVE to": "mail-1", "EVENT_QUEUE_MOVED to": "mail-1",
	"EVENT_QUEUE_MOVE_FAILED to": "mail-1", "EVENT_QUEUE_MOVE_CANCELLED to": "mail-1",

	"program": "ssh", "no_drain": "true", "undrained": leftOut, "HOST_NOT_EMPTY services": leftOut, "FEW_MEMBERS_LEFT members": "m3", "FEW_MEMBERS_LEFT voters": "2",
	"QUORUM_NEEDS_MEMBER members": "m1", "QUORUM_NEEDS_MEMBER answering": "1", "QUORUM_NEEDS_MEMBER voters": "2",
	"QUORUM_NEEDS_MEMBER only": leftOut, "QUORUM_NEEDS_MEMBER granted": leftOut, "QUORUM_NEEDS_MEMBER drained": leftOut,
	"backoff": "true", "unused": "true", "repaired": "true", "SERVICE_NOT_READY starting": leftOut,
	"granted": "mail-3", "waiting": "mail-5", "drained": "m2", "done": "2", "total": "5", "reason": "kernel", "run": "412", "assignments": "2", "capability": "3", "failing": "3", "sick": "2",
	"addresses": "10.0.0.1:7401,10.0.0.2:7401", "MEMBERS_SILENT members": "m1,m2", "daemons": "dovecot", "command": "systemctl start roster-agent",
	"capacity": "5000", "usual": "100", "counted": "400", "cause": "no_command", "HOST_NOT_OFF cause": "heard", "grouping": "by-name", "peer": "mail-1", "NO_LEADER users": "true", "peers": "mail-1,mail-2",
	"delay": "5s", "drain_delay": "5s", "ttl": "30s", "error": "connection refused", "serial": "41", "ours": "42", "region": "eu", "why": "proxy",
	"DNS_TOO_MANY_ADDRESSES addresses": "300", "published": "200", "DNS_DRAIN_DELAY needed": "35s", "QUEUE_STAYS why": "held", "ids": "4F2A1C",
	"keys": "scale", "old": "mail-3", "unlisted": "mail-4", "unknown": "mail-4", "processes": "2", "shard": "1", "shards": "1", "PUSH_MISSING total": "2",
	"tasks": "housekeeping", "value": "9", "grade": "impaired", "signal": "works", "result": "false", "warning": "CHECK_SLOW", "what": "queue",
	"DNS name": "imap.cluster.example.org.", "DNS zone": "cluster.example.org", "DNS address": "192.0.2.53:53", "DNS names": "jmap.cluster.example.org.",
	"RENDERER name": "lb-1", "RENDERER identity": "viewer/lb-1", "BALANCER name": "lb-1",
	"backends": "imap,smtp-inbound", "list": "mynetworks", "BALANCER flags": "--port imap-mail-1=143", "left_out": "true", "ports": "20025",
	"how": "closed", "server": "imap/mail-3", "working": "1", "balancer": "true", "unreached": "true", "test": "true", "everywhere": "true",
	"EVIDENCE_HOLDS retry": leftOut, "NODE_FAILS_TEST clients": "true",
	"template": "true", "smtp": "true", "balancers": "10.0.0.9", "header_ports": "20025", "OLD_PORT_TRUSTS_BALANCER ports": "25", "old_config": "true",
	"verifier": "office", "VERIFIER identity": "viewer/office", "via": leftOut, "step": "login", "VERIFY why": "unreachable",
	"ABOVE_TARGET place": leftOut, "POOL_HAS_SIZE weight": leftOut, "POOL_HAS_SIZE all": leftOut, "POOL_HAS_SIZE count": "3", "ROLLOUT_PAUSED canary": leftOut,
	"STOP granted": leftOut, "STOP drained": leftOut, "STOP missing": leftOut, "HOST granted": leftOut, "HOST drained": leftOut, "HOST answering": "1",
	"AGENT_REPORTS state": "failing", "DNS_SECONDARY_AHEAD serial": "43", "DNS_SPF_FIXED name": "_spf", "DNS_SPF_TOO_LONG name": "_spf.cluster.example.org",
	"EVENT_FLOOR_RESTORED ready": "2", "EVENT_POOL_SHRINKS to": "4", "EVENT_RENDERER_FORGOTTEN name": "lb-1", "NO_SUCH_RENDERER name": "lb-1",
	"FEW_NODES_SILENT registered": "40", "FIX_CHECK_NETWORK address": "10.0.0.1 7401", "MANY_CHECKS_FAIL silent": "1", "SAFE failing": "2", "SAFE silent": "2",
	"NODE_DRAINING waiting": "jmap", "NODE_DRAINING draining": "smtp-inbound", "POOL_EMPTY weights": "60", "POOL_WAITS needed": "5", "SERVICE_DRAINING task": leftOut, "SERVICE_QUEUED service": "smtp-inbound",
	"STOP_KEEPS_FLOOR ready": "2", "STOP_UNDER_FLOOR floor": "4", "SICK_NODES_NEED_IT ready": "2",
	"HOST members": "m1", "MEMBER members": "m1", "PLANNED members": "m1", "USER by": "mail-1", "EVENT by": "mail-1", "STAND missing": "mail-1",

	"validity": "expired", "file": "/etc/ssl/mail.pem", "KEY_READABLE file": "/etc/roster/member-key.pem", "MAIL_CERTIFICATE_NAME names": "imap.cluster.example.org", "SENDER_FAULT check": "ptr",
	"SENDER_FAULT address": "192.0.2.7", "SENDER_UNCHECKED service": "smtp-outbound", "fix": "create the record `7.2.0.192.in-addr.arpa. PTR mail-3.example.org.`",

	"INVALID_VALUE key": "zone", "INVALID_VALUE value": `"z1 "`,
	"also": "smtp-outbound", "store": "files-b", "stores": "files-a", "placed": "true", "ALSO_SENDS service": "smtp-outbound", "ALWAYS_ON_NEEDS_FLOOR service": "smtp-outbound",
	"OTHER_NODE_FIRST by": "capacity", "SERVICE_ON_NODE state": "serving", "REVERT_LATE_START timeout": "1m",
	"SERVICE_START_LATE timeout": "1m",
	"revision":                   "7", "restored": "6", "current": "8", "from": "5", "to": "6", "order": "412", "expected": "6", "generation": "12", "reported": "11", "epoch": "2", "next": "2",
	"identity": "agent/mail-3", "party": "agent/mail-3", "subject": "user/ben", "instance": "6f1c", "token": "8d2e", "kind": "agent", "schema": "2", "entries": "40",
	"answering": "2", "voters": "3", "needed": "2", "STOP_BREAKS_QUORUM answering": "1", "STOP_BREAKS_QUORUM members": "m1,m2", "STOP_KEEPS_QUORUM members": "m1", "QUORUM_LOST answering": "1",
	"name": "mail-4", "ALREADY_INITIALISED name": "mail", "EVENT_CLUSTER_INITIALISED name": "mail", "EVENT_TOPOLOGY_APPLIED name": "paired", "EVENT_TOPOLOGY_ROLLED_BACK name": "paired",
	"EVENT_MEMBER_ADDED name": "m2", "EVENT_MEMBER_AGREES name": "m2", "EVENT_MEMBER_CHANGED name": "m2", "EVENT_MEMBER_DIVERGED name": "m2", "EVENT_MEMBER_REMOVED name": "m2",
	"id": "f-1a2b", "second": "10.0.0.2:7401", "other": "10.0.0.2:7401", "on": "mail-3", "kinds": "1200", "most": "1000", "regions": "eu,us", "zone": "a1",
	"REQUEST_ID_AHEAD id": "0193…", "REQUEST_ID_INVALID id": "7", "REQUEST_ID_REUSED id": "0193…", "REQUEST_ID_TOO_OLD id": "0193…", "time": "2030-01-01T12:00:00Z",
	"count": "4", "PROMISE_BROKEN count": "1", "PROMISE_MEMBERS_BROKEN count": "1", "PROMISE_MEMBERS_BROKEN answering": "1", "PROMISE_NOT_CHECKED count": "2", "PROMISE_WITHOUT_PLACES count": "1", "PROMISE_WITHOUT_PLACES label": "zone", "MEMBER_UNREACHED by": "m2,m3", "PAIRS_LEFT_OUT count": "1200", "moves": "4", "FULL count": "256", "FULL kind": "freezes", "field": "address", "automation": "auto", "SCHEMA members": "m2,m3", "joined": "2",
	"version": "0.2.0", "names": "m1,m2", "SCHEMA_HELD current": "1", "SCHEMA_HELD members": "m2,m3",
	"left": "5m", "age": "2m", "member": "m1", "address": "10.0.0.1:7401", "freeze": "f-1a2b", "plan": "9c41", "serving": "imap", "draining": "jmap",
}

func TestThePageListsEveryCode(t *testing.T) {
	want := write(t)
	if *update {
		if err := os.WriteFile(page, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	have, err := os.ReadFile(page)
	if err != nil || string(have) != want {
		t.Errorf("docs/reference/reasons.md is not what the catalogs say (%v): go test ./proto/reasons -update", err)
	}
}

func write(t *testing.T) string {
	var out strings.Builder
	out.WriteString("# Reasons\n\n" +
		"Everything that Roster says about its decisions is a reason: a code with arguments, and the same in English.\n" +
		"Scripts read `code` and `args`; the text may change with any release.\n" +
		"Arguments in parentheses are there only where they apply.\n" +
		"Some texts are always shown after other words. This page has an example of those words in *italics*.\n" +
		"Lists are separated by commas. Points in time are in RFC 3339 and UTC; durations read `1m30s`.\n\n" +
		"The tests of `proto/reasons` write this page.\n\n" +
		"| code | arguments | for example |\n|---|---|---|\n")
	codes := map[string]string{Quoted: "{{.text}}"}
	for _, catalog := range catalogs {
		maps.Copy(codes, catalog)
	}
	for _, code := range slices.Sorted(maps.Keys(codes)) {
		args, bare, r := examples(t, code)
		texts := []string{Text(bare)}
		if full := Text(r); full != texts[0] {
			texts = append(texts, full)
		}
		for i, text := range texts {
			texts[i] = leadOf(code) + text
			if text == Key(r) || text == Key(bare) || Lacking(r) != nil || Lacking(bare) != nil || strings.HasSuffix(text, ".") || strings.Contains(text, " ,") {
				t.Errorf("%s reads %q", code, text)
			}
		}
		fmt.Fprintf(&out, "| %s | %s | %s |\n", code, strings.Join(args, ", "), strings.ReplaceAll(strings.Join(texts, "<br>"), "|", `\|`))
	}
	return out.String()
}

// flags are the arguments that are either "true" or absent.
var flags = strings.Fields("all allowable other_tls other_transport busy canary certificate check claims down failed gone host keep_held largest late needs none own partial renewed renews " +
	"running runs setting shared stale starting stopped stuck task unconfirmed urgent without_vote")

func sample(code, name string) string {
	family, _, _ := strings.Cut(code, "_")
	return cmp.Or(samples[code+" "+name], samples[family+" "+name], samples[name], Flag(slices.Contains(flags, name)))
}

// arguments returns the arguments that a template needs, and those that are
// optional.
func arguments(code string) (always, sometimes []string) {
	if code == Quoted {
		return []string{"text"}, nil
	}
	needed := map[string]bool{}
	var walk func(node parse.Node, maybe bool)
	branch := func(b *parse.BranchNode, maybe bool) {
		walk(b.Pipe, true)
		walk(b.List, true)
		if b.ElseList != nil {
			walk(b.ElseList, true)
		}
	}
	walk = func(node parse.Node, maybe bool) {
		switch n := node.(type) {
		case *parse.ListNode:
			for _, child := range n.Nodes {
				walk(child, maybe)
			}
		case *parse.ActionNode:
			walk(n.Pipe, maybe)
		case *parse.IfNode:
			branch(&n.BranchNode, maybe)
		case *parse.WithNode:
			branch(&n.BranchNode, maybe)
		case *parse.RangeNode:
			branch(&n.BranchNode, maybe)
		case *parse.PipeNode:
			for _, c := range n.Cmds {
				function := ""
				if f, ok := c.Args[0].(*parse.IdentifierNode); ok {
					function = f.Ident
				}
				if function == "nodes" {
					needed["node"] = true
				}
				for _, arg := range c.Args {
					walk(arg, maybe || function == "or")
				}
			}
		case *parse.FieldNode:
			if name := n.Ident[0]; name != "details" {
				needed[name] = needed[name] || !maybe
			}
		}
	}
	walk(templates().find(code).Root, false)
	for _, name := range slices.Sorted(maps.Keys(needed)) {
		if needed[name] {
			always = append(always, name)
		} else {
			sometimes = append(sometimes, name)
		}
	}
	return always, sometimes
}

func TestEveryCodeHasATemplateAndOneName(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	named := map[string]bool{}
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			spec, ok := n.(*ast.ValueSpec)
			if !ok || len(spec.Values) != 1 || !spec.Names[0].IsExported() {
				return true
			}
			value, ok := spec.Values[0].(*ast.BasicLit)
			if !ok || value.Kind != token.STRING {
				return true
			}
			code, err := strconv.Unquote(value.Value)
			if err != nil || code != strings.ToUpper(code) {
				return true
			}
			if templates()[code] == nil && code != Quoted {
				t.Errorf("%s has no template", code)
			}
			named[code] = true
			return true
		})
	}
	for _, kind := range EventKinds() {
		named[EventCode(kind)] = true // the constant for the kind is in package fsm
	}
	for code := range templates() {
		if !named[code] {
			t.Errorf("%s has no constant", code)
		}
	}
}

func TestText(t *testing.T) {
	down := New(NodeDown, "node", "mail-1")
	for _, c := range []struct {
		reason *v1.Reason
		want   string
	}{
		{nil, ""},
		{down, "mail-1 is down"},
		{New(NodeDown, "nodes", "mail-1,mail-2"), "mail-1 and mail-2 are down"},
		{New(NodeDown, "count", "1"), "1 node is down"},
		{New(NodeDown, "count", "7"), "7 nodes are down"},
		{With(New(NodeExcluded, "node", "mail-3", "pool", "web"), down, nil, Quote("see ticket 7")), "pool web excludes mail-3: mail-1 is down; see ticket 7"},
		{
			With(New(PromiseBroken, "promise", "zones", "count", "1", "more", "2"), With(New(LossNotSurvived, "place", "zone=a1"), New(ServiceLost, "services", "imap,jmap")),
				New(FixSpread, "pool", "web", "labels", "zone"), With(New(FixAddNode, "node", "mail-1"), New(FixCount, "pool", "web", "count", "3", "before", "2"))),
			`"survives.zones: 1" is not kept: without zone a1, no node is ready for imap and jmap; the same is true for 2 other losses; ` +
				`fix: set "spread: [zone]" in pool web, or add a node like mail-1, and set "count" of pool web to 3 instead of 2`,
		},
		{New(LeftOnNode, "node", "mail-2", "open", "imap=2,indexing=1", "tasks", "indexing"), "2 imap sessions, 1 indexing job on mail-2"},
		{New(LeftOnNode, "node", "mail-2", "open", "imap=2", "messages", Uncounted), "2 imap sessions, messages that nobody could count on mail-2"},
		{New(Frozen, "scope", "all", "until", "2030-01-01T12:00:00Z", "actor", "roster://mail/admin/anna"), "the whole cluster is frozen until 2030-01-01 12:00:00 UTC by anna"},
		{New(Frozen, "scope", "all", "until", "2030-01-01T12:00:00Z", "left", "5m"), "the whole cluster is frozen until 12:00:00 UTC (in 5m)"},
		{New(SafeModeOverridden, "until", "2030-01-01T12:00:00Z", "left", "5m", "actor", "local"), "an operator ended safe mode; Roster does not enter it again before 12:00:00 UTC"},
		{
			With(New(ServiceCheckFails, "service", "imap", "node", "mail-1"), Quote("check: the daemon does not work: daemon stalwart: no store")),
			"imap is sick on mail-1: no store",
		},
		{With(New(CheckFails), Quote("check: no store")), "the service fails its check: no store"},
		{With(New(ObservationUnknown, "what", "health", "node", "mail-1"), Quote("the daemon does not work: no store")), "the health on mail-1 is unknown: no store"},
		{New("NEXT_YEARS_CODE", "b", "2", "a", "1"), "NEXT_YEARS_CODE a=1 b=2"},
	} {
		if have := Text(c.reason); have != c.want {
			t.Errorf("%s reads %q, want %q", Key(c.reason), have, c.want)
		}
	}
}

func TestKeyTellsReasonsApart(t *testing.T) {
	one := With(New(NodeExcluded, "node", "mail-3", "pool", "web"), New(NodeDown, "node", "mail-1"))
	if have := Key(one); have != "NODE_EXCLUDED node=mail-3 pool=web (NODE_DOWN node=mail-1)" {
		t.Errorf("the key is %q", have)
	}
}

// examples returns the arguments of a code, a reason with those that it needs, and one with all.
func examples(t *testing.T, code string) (_ []string, _, _ *v1.Reason) {
	var args []string
	always, sometimes := arguments(code)
	r, bare := &v1.Reason{Code: code, Args: map[string]string{}}, &v1.Reason{Code: code, Args: map[string]string{}}
	for _, name := range always {
		args = append(args, name)
		r.Args[name], bare.Args[name] = sample(code, name), sample(code, name)
	}
	for _, name := range sometimes {
		args = append(args, "("+name+")")
		if value := sample(code, name); value != leftOut {
			r.Args[name] = value
		}
	}
	With(bare, sampleDetails[code])
	With(r, sampleDetails[code])
	if code == AboveTarget { // it needs one of two arguments
		bare.Args["place"] = samples["place"]
	}
	for name, value := range r.GetArgs() {
		if value == "" {
			t.Errorf("%s has no sample for %s", code, name)
		}
	}
	return args, bare, r
}

func TestADurationIsRoundedOnlyInTheText(t *testing.T) {
	for exact, want := range map[string]string{"400ms": "400ms", "1s120ms": "1.1s", "2s": "2s", "1m11s900ms": "1m12s", "5m": "5m"} {
		r := Filled(New(NotHeardFor, "duration", exact))
		if !strings.HasSuffix(r.GetText(), " "+want) || r.GetArgs()["duration"] != exact {
			t.Errorf("%s became %v", exact, r)
		}
	}
}

// A template is parsed only when it is needed, so a mistake in it would panic in a running member.
func TestEachTemplateParses(t *testing.T) {
	for code := range templates() {
		if templates().find(code) == nil || markedTemplates().find(code) == nil {
			t.Errorf("%s has no template", code)
		}
	}
}
