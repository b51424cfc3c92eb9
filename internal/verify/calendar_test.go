package verify

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"roster/internal/verify/plan"
)

// calendars is a server that takes only events in calendars, as Radicale does. Their paths end with a slash.
type calendars struct {
	sync.Mutex
	items map[string]string
}

func (c *calendars) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.Lock()
	defer c.Unlock()
	at, body := r.URL.Path, string(must(io.ReadAll(r.Body)))
	_, inCalendar := c.items[filepath.Dir(at)+"/"]
	switch {
	case r.Method == "PROPFIND":
		c.list(w, at)
	case strings.HasPrefix(at, "/boss/"):
		w.WriteHeader(http.StatusForbidden)
	case r.Method == http.MethodGet:
		fmt.Fprint(w, c.items[at])
	case r.Method == http.MethodDelete:
		maps.DeleteFunc(c.items, func(name, _ string) bool { return strings.HasPrefix(name, at) })
	case r.Method == "MKCALENDAR", inCalendar && strings.Contains(body, "VEVENT"):
		c.items[at] = body
	default:
		w.WriteHeader(http.StatusForbidden)
	}
}

func (c *calendars) list(w io.Writer, folder string) {
	const entry = `<response><href>%s</href><propstat><prop>%s</prop></propstat></response>`
	const home = "<href>/probe%40example.test/</href>"
	const shared = "<href>/boss/</href>"
	fmt.Fprint(w, `<multistatus xmlns="DAV:">`)
	fmt.Fprintf(w, entry, folder, "<current-user-principal>"+home+"</current-user-principal><calendar-home-set>"+home+shared+"</calendar-home-set>")
	for name := range c.items {
		kind := ""
		if strings.HasSuffix(name, "/") {
			kind = "<resourcetype><collection/><calendar/></resourcetype>"
		}
		if filepath.Dir(filepath.Clean(name))+"/" == folder {
			fmt.Fprintf(w, entry, strings.ReplaceAll(name, " ", "%20"), kind)
		}
	}
	fmt.Fprint(w, "</multistatus>")
}

func TestAServerForCalendarsGetsAnEvent(t *testing.T) {
	const own = "/" + address + "/my work/"
	for name, before := range map[string]map[string]string{"no calendar": {}, "a calendar": {own: "", own + "lunch.ics": "VEVENT"}} {
		t.Run(name, func(t *testing.T) {
			s, server := newSite(t), &calendars{items: maps.Clone(before)}
			s.add("a", &node{dav: server}, plan.WebDAV)
			s.expect()
			server.Lock()
			defer server.Unlock()
			if !maps.Equal(server.items, before) {
				t.Errorf("the server has %q", server.items)
			}
		})
	}
}
