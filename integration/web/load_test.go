package web

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
)

// This is the demo of the tour.
func TestThePageShowsAPoolThatFollowsItsLoad(t *testing.T) {
	require.Long(t)
	require.Browser(t)
	t.Parallel()
	c := cluster.Dev(t, "--model", "elastic", "--members", "1")
	b := openBrowser(t)
	b.resize(1200)
	b.open(c.PageLink())
	b.shows(".chart[data-key=mailbox]", "0 sessions on 2 nodes: 0 per node, target 2,000")
	began := time.Now()
	c.CLI("dev", "load", "imap", "9000").OK(t)
	b.shows(".chart[data-key=mailbox]", "9,000 sessions on 5 nodes: 1,800 per node, target 2,000")
	t.Logf("the page showed five nodes after %.0f s", time.Since(began).Seconds())
	b.shows(".headline", "· settled")
	b.photograph("elastic") // for the tour
	b.click("nav a[href='#/load']")
	// The pool may grow in steps, because the nodes send their figures at different times.
	b.shows(".chart[data-key=mailbox] .log", "pool mailbox grows from 2 to ")
	b.shows(".chart[data-key=mailbox] .log", " to 5 nodes")
	b.click(".chart[data-key=mailbox] .plots")
	b.press(strings.Repeat(kb.ArrowRight, 30))
	b.shows(".reading", "sessions: 9,000size × target: 10,000pool size: 5")
	// The line reaches the upper half. Where it begins depends on the time of the first sample.
	b.untilValue("(box => String(box.width > 0 && box.y < 50))(document.querySelector('.chart[data-key=mailbox] .plots .value').getBBox())", "true")
	b.shows(".chart[data-key=web]", "on 3 nodes")
	b.photograph("load")
}
