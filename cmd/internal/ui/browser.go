package ui

import (
	"os"
	"os/exec"
	"runtime"
)

// OpenBrowser opens a link in the desktop's browser, if there is a desktop.
// Browsers do not run as root, and other users could take a link of root.
func OpenBrowser(url string) {
	program := "xdg-open"
	switch {
	case os.Getuid() == 0:
		return
	case runtime.GOOS == "darwin":
		program = "open"
	case os.Getenv("DISPLAY") == "" && os.Getenv("WAYLAND_DISPLAY") == "":
		return
	}
	opener := exec.Command(program, url)
	if opener.Start() == nil {
		go func() { _ = opener.Wait() }() // the link was printed too
	}
}
