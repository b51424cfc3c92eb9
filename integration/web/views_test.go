package web

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
)

func TestEveryViewFitsAndKeepsThePolicy(t *testing.T) {
	require.Long(t)
	require.Browser(t)
	t.Parallel()
	c := cluster.Dev(t, "--model", "elastic", "--members", "1")
	b := openBrowser(t)
	b.open(c.PageLink())
	b.shows("h1", "OK")
	b.run(`window.faults = "";
		for (const name of ["error", "unhandledrejection", "securitypolicyviolation"]) addEventListener(name, (e) => { window.faults += e.message ?? e.reason ?? name; })`)
	c.Cut("kill", "node-4")
	b.untilValue(`String(/^Users.+Cause.*node-4.+Next./.test(document.querySelector(".finding")?.textContent))`, "true")
	for _, view := range [][2]string{
		{"overview", "node-4 is down"}, {"load", "Pool web"}, {"history", "node-4"}, {"plan", "Show the plan"},
		{"incidents", "node-4 is down"}, {"incidents/1", "noticed"},
		{"whatif", "would break"}, {"whatif", "also takes down"}, {"topology", "node-4: down"}, {"node/node-1", "not assigned"},
	} {
		b.run("location.hash = '#/" + view[0] + "'")
		b.shows("main > [data-key^='"+view[0]+"']", view[1])
		for _, scheme := range []string{"light", "dark"} {
			b.prefer(scheme)
			for _, width := range []int64{1200, 360} {
				b.resize(width)
				b.isSound(fmt.Sprint(strings.ReplaceAll(strings.TrimPrefix(view[0], "node/"), "/", "-"), "-", scheme, "-", width))
			}
		}
	}
	if got := b.value(`[...document.querySelectorAll("#endpoints dt")].filter((e) => e.checkVisibility()).map((e) => e.textContent).join()`); got != "imap" {
		t.Errorf("the node shows the services %s", got)
	}
	if faults := b.value("window.faults"); faults != "" {
		t.Error(faults)
	}
}

// prefer chooses the light or the dark colours.
func (b *browser) prefer(scheme string) {
	b.t.Helper()
	features := []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}
	if _, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: features}); err != nil {
		b.t.Fatal(err)
	}
}

// The day has an event at noon, and no figures from 14:00 to 20:00.
func TestAChartHasAxesAndTheValuesUnderThePointer(t *testing.T) {
	require.Real(t)
	require.Browser(t)
	t.Parallel()
	b := openBrowser(t)
	b.open(cluster.Dev(t, "--members", "1").PageLink())
	b.shows("h1", "OK")
	b.run(`Promise.all([import("./dom.js"), import("./chart.js")]).then(([{ h, show }, { chart }]) => {
		const hour = 3600_000, box = h("div", { class: "chart" });
		const runs = [[[0, 11 * hour, 100], [11 * hour, 14 * hour, 9000]], [[20 * hour, 24 * hour, 0]]];
		const plots = [{ kind: "values", lines: [{ kind: "value", name: "sessions", runs }] }];
		const draw = () => show(box, chart({ key: "day", start: 0, end: 24 * hour, plots, events: [{ time: 12 * hour, text: "it grows" }] }, draw));
		document.body.prepend(box);
		draw();
	})`)
	b.untilValue(`[...document.querySelectorAll(".plots text")].map((e) => e.textContent).join(" ")`, "0 4K 8K 12K UTC 06:00 12:00 18:00")
	b.click(".plots")
	b.shows(".reading", "sessions: 9,00012:00:00 it grows")
	b.press(strings.Repeat(kb.ArrowRight, 10))
	b.untilValue("document.querySelector('.reading').lastChild.textContent", "sessions: unknown")
	b.click("h1")
	b.untilValue("String(document.querySelector('.reading'))", "null")
}
