package web

import (
	"fmt"
	"os"
	"regexp"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
	"roster/integration/rig/testcert"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

const bound = 2 * time.Minute

// markup returns a text that would add an element to the page if it were read as HTML.
func markup(name string) string { return "<img src=" + name + ">" }

// hostileCluster has three nodes. mail-node-1 sends markup in every text that it can. Its check fails
// while the file broken exists.
func hostileCluster(t *testing.T) (c *cluster.Cluster, broken string) {
	c = cluster.New(t, cluster.Options{Members: 1, Heartbeat: time.Second / 2})
	broken = c.Dir + "/broken"
	var nodes []cluster.Node
	for i := range 3 {
		nodes = append(nodes, cluster.Builtin(t, fmt.Sprintf("mail-node-%d", i+1), markup("region"), markup("zone"), "imap", "jmap", "webdav", "smtp-inbound", "submission"))
	}
	queue := c.File("queue", `{"queue_name":"deferred","queue_id":"1","arrival_time":1700000000,"recipients":[{"address":"a@`+markup("domain")+`","delay_reason":"450 `+markup("remote")+`"}]}`+"\n")
	certificate, key := testcert.New(time.Hour, "mail.test", markup("certificate")).Write(c.Dir)
	nodes[0].Daemons = []*filev1.DaemonConfig{{
		Name: "other", Driver: "process", Version: []string{"echo", "1.2.3" + markup("version")}, ListQueue: []string{"cat", queue},
		Check:    &filev1.CheckConfig{Command: []string{"sh", "-c", `! test -e "$0" || { echo "$1"; exit 1; }`, broken, markup("check")}, Interval: durationpb.New(time.Second)},
		Process:  &filev1.ProcessConfig{Argv: []string{"sh", "-c", `while [ -e "$0" ]; do sleep 1; done`, queue}, Queue: []string{"echo", "1"}},
		Services: []*filev1.ServiceConfig{{Name: "smtp-outbound"}}, Sender: &filev1.SenderConfig{RelayHost: markup("relay")},
	}, {
		Name: "spare", Driver: "process", Storage: "local", Process: &filev1.ProcessConfig{Argv: []string{"false"}}, CertificateFile: certificate, KeyFile: key,
		Services: []*filev1.ServiceConfig{{Name: "pop3", Endpoints: []*filev1.EndpointConfig{{Host: "127.0.0.1", Port: 1, Tls: v1.Tls_TLS_IMPLICIT}}}},
	}}
	c.StartAgents(bound, nodes...)
	c.CLI("node", "update", "mail-node-1", "--label", "note="+markup("label")).OK(t)
	c.CLI("topology", "apply", "--yes", "-f", c.File("t.yaml", `name: "`+markup("name")+`"
policy: {drain_delay: 0s, down_after: 30s}
services: [{name: smtp-outbound, floor: 0}]
pools:
  - {name: mail, services: [imap, jmap, webdav, smtp-inbound, submission], count: 2}
  - {name: other, services: [smtp-outbound], all: true, shared: true, min: 0}
`)).OK(t)
	c.Settled(bound, markup("name"))
	return c, broken
}

// pageOf runs `roster ui` with a role, and returns its link.
func pageOf(t *testing.T, c *cluster.Cluster, role string) (link string) {
	files := c.Certs(role, "of-"+role)
	ui := c.Background("ui-"+role, "ui", "--no-browser", "--cert", files.Cert, "--key", files.Key)
	cluster.Until(t, bound, "the link", func() error {
		log, _ := os.ReadFile(ui.Log)
		if link = regexp.MustCompile(`http://\S+/enter/\w+\n`).FindString(string(log)); link == "" {
			return errOther(string(log))
		}
		return nil
	})
	return link[:len(link)-1]
}

// isSound checks that no text became an element, that nothing is wider than the page, and that no
// name of a node is on two lines.
func (b *browser) isSound(what string) {
	b.t.Helper()
	if faults := b.value(`{
		const faults = [];
		if (document.querySelector("img")) faults.push("markup: " + document.querySelector("img").src);
		for (const e of [document.documentElement, ...document.querySelectorAll(".scroll")]) if (e.scrollWidth > e.clientWidth) faults.push("too wide: " + e.tagName);
		const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
		while (texts.nextNode()) for (const name of texts.currentNode.data.matchAll(/mail-node-\d/g)) {
			const range = new Range();
			range.setStart(texts.currentNode, name.index);
			range.setEnd(texts.currentNode, name.index + name[0].length);
			if (range.getClientRects().length > 1) faults.push("broken: " + texts.currentNode.data);
		}
		faults.join("; ");
	}`); faults != "" {
		b.t.Errorf("%s: %s", what, faults)
	}
	b.photograph(what)
}

// act opens an action, waits for its effect, and confirms it. unchanged must hold until then.
func (b *browser) act(name, effect string, unchanged func()) {
	b.t.Helper()
	b.click("#actions .actions [data-key=" + name + "]")
	b.shows(".effect", effect)
	if name == "Freeze" {
		b.click(".effect [name=reason]")
		b.press(markup("reason"))
	}
	b.isSound(name + "-" + b.value("String(innerWidth)"))
	unchanged()
	b.click(".effect [type=submit]")
	b.untilValue("document.querySelector('.effect')?.textContent ?? 'closed'", "closed")
}

func TestAnOperatorActsOnANodeAfterSeeingTheEffectAndAViewerCannot(t *testing.T) {
	require.Long(t)
	require.Browser(t)
	t.Parallel()
	c, broken := hostileCluster(t)
	b := openBrowser(t)
	b.open(pageOf(t, c, "operator"))
	b.shows("main", "mail-node-1")
	events := func(kind string) int {
		var list struct{ Events []struct{} }
		if err := c.JSON(&list, "event", "list", "--kind", kind); err != nil {
			t.Fatal(err)
		}
		return len(list.Events)
	}
	act := func(name, effect, kind string) {
		t.Helper()
		before := events(kind)
		b.act(name, effect, func() {
			if events(kind) != before {
				t.Errorf("%s acted before it was confirmed", name)
			}
		})
		if events(kind) == before {
			t.Errorf("%s caused no event %s", name, kind)
		}
	}
	for round, width := range []int64{1200, 360} {
		b.resize(width)
		b.click("a.home")
		b.shows("tr[data-key=mail-node-1]", "ready")
		b.isSound(fmt.Sprint("overview-", width))
		b.click("tr[data-key=mail-node-1] a")
		for selector, text := range map[string]string{
			".headline": markup("zone"), "#labels": markup("label"), "#endpoints": "127.0.0.1:", "#load": "sessions", "#versions": "1.2.3", "#queue": markup("remote"), "#events": "mail-node-1",
			"#certificates": markup("certificate"), "#sender": markup("relay"),
		} {
			b.shows(selector, text)
		}
		c.File("broken", "")
		b.shows("#errors", markup("check"))
		b.shows("#endpoints", "sick")
		b.shows("#endpoints", "its check fails")
		act("Retry", "smtp-outbound", "node.retried")
		if err := os.Remove(broken); err != nil {
			t.Fatal(err)
		}
		act("Cordon", "keeps what it has", "node.cordoned")
		act("Uncordon", "can get new services", "node.uncordoned")
		act("Freeze", "also not for a repair", "freeze.created")
		act("Unfreeze", markup("reason"), "freeze.ended")

		// The first drain gives the slot of mail-node-2 to mail-node-3, and the second gives it back.
		leaves, takes := fmt.Sprint("mail-node-", 2+round), fmt.Sprint("mail-node-", 3-round)
		b.click("a.home")
		b.click("tr[data-key=" + leaves + "] a")
		act("Drain", "start imap on "+takes, "node.drain")
		b.shows("h1", "drained")
		act("Undrain", "can get services again", "node.undrain")
	}
	for _, view := range []string{"load", "history", "topology"} {
		b.click("nav a[href='#/" + view + "']")
		b.shows("main", map[string]string{"load": "Pool mail", "history": markup("reason"), "topology": "mail-node-1"}[view])
		b.isSound(view + "-360")
	}

	b.open(pageOf(t, c, "viewer"))
	b.shows("main", "mail-node-1")
	b.click("tr[data-key=mail-node-1] a")
	b.shows("#labels", markup("label"))
	if buttons := b.value("document.getElementById('actions').textContent"); buttons != "" {
		t.Errorf("a viewer is offered %s", buttons)
	}
	b.run(`fetch("roster.v1.NodeService/CordonNode", {method: "POST", headers: {"Content-Type": "application/json"}, body: '{"id": "mail-node-1"}'}).then((answer) => { window.code = answer.status; })`)
	b.untilValue("String(window.code)", "403")
}

func TestRolloutsAndMaintenanceShowWavesAndProgress(t *testing.T) {
	require.Long(t)
	require.Browser(t)
	t.Parallel()
	c := cluster.Dev(t, "--model", "unified", "--members", "1", "--nodes", "4")
	b := openBrowser(t)
	b.resize(360)
	b.open(c.PageLink())
	b.shows("h1", "OK")
	c.Background("maintenance", "maintenance", "run", "--yes", "--nodes", "node-1,node-2,node-3", "--bake", "1s", "--", "sh", "-c", `[ "$0" = node-1 ] || { echo '`+markup("output")+`'; exit 1; }`, "{node}")
	b.shows(".maintenance", "Next wave")
	b.shows(".maintenance h2", "stopped")
	b.untilValue("{ const bar = document.querySelector('.maintenance progress'); `${bar.value} of ${bar.max}` }", "1 of 3")
	b.isSound("maintenance-360")
	c.CLI("maintenance", "abort", "--yes").OK(t)

	// The canary's bake time outlasts the test, so only some moves are made.
	c.CLI("freeze", "--for", "1h", "--reason", "two orders become one").OK(t)
	c.ApplyAccepting(c.File("t.yaml", "name: t\npolicy: {drain_delay: 0s, rollout: {canary: 1, bake: 1h}}\npools: [{name: mail, services: [imap], all: true}]")).OK(t)
	c.CLI("node", "undrain", "node-2").OK(t)
	c.CLI("unfreeze", "--all").OK(t)
	b.resize(1200)
	b.shows(".rollout .waves", "stop")
	b.untilValue("{ const bar = document.querySelector('.rollout progress'); String(bar.value > 0 && bar.value < bar.max) }", "true")
	b.isSound("rollout-1200")
}

// `roster dev` has no Dovecot, so the test draws the table from a status with a changed row.
func TestTheTableOfNodesShowsTheShareOfUsers(t *testing.T) {
	require.Long(t)
	require.Browser(t)
	b := openBrowser(t)
	b.open(cluster.Dev(t).PageLink())
	b.shows("h1", "OK")
	b.run(`Promise.all([import("./api.js"), import("./matrix.js")]).then(async ([{ call }, { matrix }]) => {
		const { status } = await call("ClusterService/GetStatus", {});
		status.nodes[0].user_groups += 64;
		window.drawn = matrix(status, () => {})[1].textContent;
	})`)
	b.untilValue("String(window.drawn)", "node-125 % of users")
}
