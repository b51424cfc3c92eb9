package web

import (
	"strconv"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
)

// An operator goes back to the moment of a loss, and tries it with another topology.
func TestASliderShowsWhoServedWhat(t *testing.T) {
	require.Long(t)
	require.Browser(t)
	for _, nodes := range []int{10, 100} {
		t.Run(strconv.Itoa(nodes)+" nodes", func(t *testing.T) {
			c := cluster.Dev(t, "--nodes", strconv.Itoa(nodes))
			b := openBrowser(t)
			b.open(c.PageLink())
			b.shows("h1", "OK")
			c.Cut("kill", "node-1")
			b.shows("tr[data-key=node-1]", "down")
			c.Cut("revive", "node-1")
			const whether = "document.querySelector('tr[data-key=node-1]')?.textContent.includes('down') ? 'down' : 'up'"
			b.untilValue(whether, "up")

			b.run("location.hash = '#/history'")
			b.shows(".past h2", "now")
			b.run("document.getElementById('moment').focus()")
			step := func(key string) {
				b.press(key)
				b.untilValue("document.querySelector('.past').ariaBusy", "false")
			}
			began := time.Now()
			for step(kb.ArrowLeft); b.value(whether) != "down"; step(kb.ArrowLeft) {
				if time.Since(began) > time.Minute {
					t.Fatal("no earlier moment shows that node-1 was down")
				}
			}
			b.run("document.querySelector('.past .actions button:last-of-type').click()")
			b.shows(".site .away", "node-1")
			b.shows(".numbers thead", "after failover")

			b.run("location.hash = '#/plan'")
			b.untilValue("document.getElementById('source')?.value ?? ''", "pools:")
			b.run("{ const editor = document.getElementById('source'); editor.value = 'name: other\\npools: [{name: all, services: [jmap], count: 2}]'; editor.dispatchEvent(new Event('input')) }")
			b.run("location.hash = '#/whatif'")
			b.untilValue("`=${[...document.querySelectorAll('.numbers tbody th')].map((cell) => cell.textContent)}=`", "=jmap=")

			b.run("location.hash = '#/history'")
			b.run("document.getElementById('moment').focus()")
			step(kb.End)
			b.shows(".past h2", "now")
		})
	}
}
