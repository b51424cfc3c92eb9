package web

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
)

// looksSound checks and photographs the view in both colours, on a desk and on a phone.
func (b *browser) looksSound(name string) {
	b.t.Helper()
	for _, scheme := range []string{"light", "dark"} {
		b.prefer(scheme)
		for _, width := range []int64{360, 1200} {
			b.resize(width)
			b.isSound(fmt.Sprint(name, "-", scheme, "-", width))
		}
	}
}

// texts returns the text of each element that a selector names.
func (b *browser) texts(selector string) []string {
	b.t.Helper()
	return strings.Split(b.value("[...document.querySelectorAll(`"+selector+"`)].map((e) => e.textContent).join('|')"), "|")
}

func TestThePageComparesTheModelsAsTheCommandDoesAndItsCommandsWork(t *testing.T) {
	require.Long(t)
	require.Browser(t)
	t.Parallel()
	c := cluster.Dev(t, "--members", "1")
	b := openBrowser(t)
	b.open(c.PageLink())
	b.shows("h1", "OK")
	c.CLI("dev", "load", "imap", "9000").OK(t)
	b.run("location.hash = '#/topology'")
	b.shows(".models tr[data-key=service-specific] th", "now")
	b.shows(".models tr[data-key=unified]", "900")

	printed := strings.Join(strings.Fields(c.CLI("topology", "compare").String()), " ")
	for _, model := range []string{"unified", "weighted", "paired", "geographic"} {
		fitsAndServices := b.texts(".models tr[data-key=" + model + "] td")[:6]
		losses := b.texts(".models tr[data-key=" + model + "] td div")
		for _, cells := range [][]string{fitsAndServices, losses} {
			if row := model + " " + strings.Join(cells, " "); !strings.Contains(printed, row) {
				t.Errorf("the page has %q, and the command %s", row, printed)
			}
		}
	}

	b.click(".models tr[data-key=paired] button")
	b.shows("#chosen", "12 starts and 4 stops")
	b.looksSound("models")
	b.click("#models [name=rebalance_sessions]")
	b.shows("#commands", "preset paired --rebalance-sessions > paired.yaml\nroster topology apply -f paired.yaml")
	preset := c.CLI("topology", "preset", "paired", "--rebalance-sessions").Stdout
	if shown := b.texts("#chosen details pre")[0]; shown != preset {
		t.Errorf("the page shows the file\n%s\nand the command writes\n%s", shown, preset)
	}
	c.CLI("topology", "apply", "--yes", "-f", c.File("paired.yaml", preset)).OK(t)
	b.shows(".models tr[data-key=paired] th", "now")
	b.shows("#chosen", "Nothing to change.")
}

func TestThePageSaysWhyAModelDoesNotFitAndShowsNamesAsText(t *testing.T) {
	require.Long(t)
	require.Browser(t)
	t.Parallel()
	c := cluster.Dev(t, "--members", "1", "--nodes", "3", "--model", "unified")
	b := openBrowser(t)
	b.open(c.PageLink())
	b.shows("h1", "OK")
	b.run("location.hash = '#/topology'")
	b.shows("#models", "service-specific does not fit: too few nodes: it needs 5 nodes")
	b.click(".models tr[data-key=service-specific] button")
	b.shows("#chosen", "too few nodes")
	b.untilValue("String(document.querySelector('#commands'))", "null")
	b.click(".models tr[data-key=paired] button")
	b.shows("#commands", "apply -f paired.yaml")
	b.shows("#chosen .pairs", "until failover")
	b.looksSound("models-small")

	b.run(`Promise.all([import("./dom.js"), import("./chosen.js"), import("./dangers.js")]).then(([{ h }, { chosenModel }, { fixText }]) => {
		const text = "<img src=x>";
		document.body.append(h("div", { id: "hostile" },
			chosenModel({ model: "paired", obstacles: [{ text }], source: text }),
			fixText({ text: text + ": " + text, args: { yaml: text } })));
	})`)
	b.untilValue(`String(document.querySelector("#hostile")?.textContent.split("<img src=x>").length - 1)`, "4")
	b.untilValue("String(document.querySelector('#hostile img'))", "null")
}

func TestThePageShowsABrokenNodeAsSickAndEachFixOnce(t *testing.T) {
	require.Long(t)
	require.Browser(t)
	t.Parallel()
	c := cluster.Dev(t, "--members", "1")
	b := openBrowser(t)
	b.open(c.PageLink())
	b.shows("h1", "OK")
	c.CLI("dev", "break", "node-2").OK(t)

	b.run("location.hash = '#/topology'")
	b.shows(".drawing text.lost", "node-2: sick")
	b.untilValue("String(document.querySelectorAll('.drawing path.sick').length)", "1")
	b.shows(".models", "paired")
	b.looksSound("sick")

	b.run("location.hash = '#/whatif'")
	b.shows("#fixes", "repair imap or its check on node-2")
	b.looksSound("fixes")
	fixes := b.texts("#fixes :is(p, summary)")
	repairs := 0
	for i, fix := range fixes {
		if slices.Contains(fixes[:i], fix) || strings.Contains(fix, "{") {
			t.Errorf("this fix is repeated, or has YAML: %s", fix)
		}
		if strings.Contains(fix, "repair") {
			repairs++
		}
	}
	if repairs != 1 {
		t.Errorf("one sick node has %d repairs: %q", repairs, fixes)
	}
	if losses := b.texts(".dangers button"); !slices.Contains(losses, "node-1") {
		t.Errorf("the losses are %q", losses)
	}

	b.run("location.hash = '#/incidents'")
	b.shows(".incident", "so far")
}
