package main

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/ui"
	filev1 "roster/proto/roster/file/v1"
)

// uiIdle is how long the page stays available after the last browser closed it.
const uiIdle = 30 * time.Minute

func newUI(sh *shell) *cobra.Command {
	var noBrowser bool
	cmd := &cobra.Command{
		Use:   "ui",
		Short: "Open the web page of the cluster in a browser",
		Long: `Open the web page of the cluster in a browser. It shows the status and the events. It also
shows what Roster would do after a failure or with another topology.

The command serves the page on this host, and calls the members with your certificate. Only
the first browser that opens the link can use the page. The command ends when you press
Ctrl-C, or 30 minutes after you close the page.`,
		Example: `  roster ui
  roster ui --no-browser`,
	}
	cmd.Flags().BoolVar(&noBrowser, "no-browser", false, "only print the link to the page")
	return sh.linkCommand(cmd, func(ctx context.Context, link *connect.Link, _ []string) error {
		// Without this call, a wrong address or certificate would only be seen in the browser.
		if _, err := sh.status(ctx, link, true); err != nil {
			return err
		}
		proxy, err := ui.New(link)
		if err != nil {
			return err
		}
		url := proxy.URL()
		if err := sh.printResult(&filev1.PageLink{Url: url}, "%s", url); err != nil {
			return err
		}
		if !noBrowser {
			ui.OpenBrowser(url)
		}
		err = proxy.Run(ctx, uiIdle)
		if errors.Is(err, ui.ErrIdle) {
			sh.printLine("The page was closed for %s. `roster ui` opens it again.", uiIdle)
			return nil
		}
		return err
	})
}
