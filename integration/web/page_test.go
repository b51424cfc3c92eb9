package web

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
)

func TestThePageFollowsTheClusterAndNoOtherPageCanUseIt(t *testing.T) {
	require.Long(t)
	require.Browser(t)
	t.Parallel()
	c := cluster.Dev(t)
	b := openBrowser(t)
	link := c.PageLink()
	b.open(link)
	b.shows("h1", "OK")

	// The proxy asks another member, so the page follows the cluster further.
	c.Cut("kill", "m1")
	b.shows(".headline", "m1")
	c.Cut("kill", "node-1")
	b.shows("tr[data-key=node-1]", "down")

	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, "<!doctype html><title>Another page</title>")
	}))
	defer other.Close()
	b.open(other.URL)
	answers := chromedp.Events(b.ctx, network.ResponseReceived)
	origin, _, _ := strings.Cut(link, "/enter/")
	if _, err := chromedp.Run(b.ctx, chromedp.Evaluate[string]("fetch(`"+origin+"/`, {mode: `no-cors`, credentials: `include`}).then(() => `done`)", chromedp.EvalAwaitPromise)); err != nil {
		t.Fatal(err)
	}
	for answer, err := range answers {
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(answer.Response.URL, origin) {
			continue // such as the icon of the other page
		}
		if answer.Response.Status != http.StatusForbidden {
			t.Errorf("another page got %d %s", answer.Response.Status, answer.Response.URL)
		}
		break
	}
}
