package web

import (
	"errors"
	"fmt"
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
	b.shows(".headline", "· no changes pending")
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

// unevenPool returns a page that shows a pool whose three new nodes have no sessions.
func unevenPool(t *testing.T) (*cluster.Cluster, *browser) {
	require.Browser(t)
	t.Parallel()
	c := cluster.Dev(t, "--model", "elastic", "--members", "1")
	c.Settled(time.Minute, "elastic")
	b := openBrowser(t)
	b.resize(1200)
	b.open(c.PageLink())
	b.shows(".chart[data-key=mailbox]", "0 sessions on 2 nodes")
	c.CLI("dev", "load", "imap", "9000").OK(t)
	b.shows(".chart[data-key=mailbox]", "on 5 nodes")
	b.shows(".chart[data-key=mailbox] .bad", "has 4,500 (225\u00a0%)")
	b.shows(".headline .finding", "are overloaded in pool mailbox")
	b.shows(".shares .above", "4,500over 1,800")
	return c, b
}

// fullestBarIsBelow returns a script that gives "true" if the page has the chart of shares, and each node in it
// has fewer sessions than the limit.
func fullestBarIsBelow(limit int) string {
	const most = `Math.max(...[...document.querySelectorAll(".shares .bar + td")].map((cell) => Number(cell.textContent.replace(",", ""))))`
	return fmt.Sprintf("String((most => most > 0 && most < %d)(%s))", limit, most)
}

func TestThePageShowsUnevenSessionsThatBeginToMove(t *testing.T) {
	require.Long(t)
	_, b := unevenPool(t)
	b.shows(".matrix", "4,500 imap sessions, share 1,800")
	b.shows(".headline .finding", "Roster is ending quiet sessions")
	b.untilValue(fullestBarIsBelow(4500), "true")
	b.resize(360)
	b.untilValue("String(document.documentElement.scrollWidth <= innerWidth)", "true")
	b.photograph("uneven-phone")
	b.resize(1200)
	b.click("nav a[href='#/load']")
	b.shows(".shares > p", "Roster is ending quiet sessions")
	b.photograph("uneven-load")
	b.click(".shares .above a")
	b.shows("#load", "Far above its share")
}

func TestTheSessionsOfDevBecomeEven(t *testing.T) {
	require.Slow(t)
	c, b := unevenPool(t)
	began := time.Now()
	b.untilValueWithin(5*time.Minute, fullestBarIsBelow(3900), "true")
	b.photograph("elastic") // for the tour
	b.untilValueWithin(8*time.Minute, fullestBarIsBelow(2400), "true")
	cluster.Until(t, 3*time.Minute, "the sessions are even", func() error {
		if events := c.CLI("event", "list", "--kind", "sessions").Stdout; !strings.Contains(events, "sessions.rebalanced") {
			return errors.New(events)
		}
		return nil
	})
	t.Logf("they were even after %.0f s:\n%s", time.Since(began).Seconds(), c.CLI("event", "list", "--kind", "sessions").Stdout)
	b.shows(".headline h1", "OK")
	b.untilValue("String(document.querySelector('.shares'))", "null")
}
