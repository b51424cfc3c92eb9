package session

import (
	"bytes"
	"context"
	"encoding/xml"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"roster/internal/verify/mark"
)

// The properties that a session asks for.
const (
	davType       = `<resourcetype/>`
	davPrincipal  = `<current-user-principal/>`
	davHome       = `<c:calendar-home-set/>`
	davComponents = `<c:supported-calendar-component-set/>`
)

// resource is one entry in the answer to PROPFIND.
type resource struct {
	Href       string      `xml:"href"`
	Principal  string      `xml:"propstat>prop>current-user-principal>href"`
	Homes      []string    `xml:"propstat>prop>calendar-home-set>href"`
	Collection *struct{}   `xml:"propstat>prop>resourcetype>collection"`
	Calendar   *struct{}   `xml:"propstat>prop>resourcetype>calendar"`
	Components []component `xml:"propstat>prop>supported-calendar-component-set>comp"`
}

type component struct {
	Name string `xml:"name,attr"`
}

func (r resource) name() string { return path.Base(strings.TrimSpace(r.Href)) }

func (r resource) takesEvents() bool {
	if r.Calendar == nil {
		return false
	}
	return len(r.Components) == 0 || slices.Contains(r.Components, component{"VEVENT"})
}

// Files is a WebDAV session. Many servers have only calendars, so there its file is an event.
type Files struct {
	*web
	// folder takes the files. It is nil if the account has no calendar; each file then gets a new one in home.
	folder *url.URL
	// home has the account's calendars. It is nil on a server for plain files.
	home *url.URL
}

// OpenFiles logs in. Without the path of a folder, it looks for a place that the account can write.
func (c *Client) OpenFiles(ctx context.Context, folder string) (*Files, error) {
	paths := []string{c.Endpoint.GetPath(), "/.well-known/caldav", "/"}
	if folder != "" {
		paths = []string{folder}
	}
	s := &Files{}
	var start []resource
	_, err := c.openWeb(ctx, func(w *web) error {
		s.web = w
		return atFirstPath(func(at *url.URL) (err error) {
			s.folder, start, err = s.find(at, "0", davType+davPrincipal)
			return err
		}, paths...)
	})
	if err != nil {
		return nil, err
	}
	if folder == "" && start[0].Principal != "" {
		if err := s.chooseCalendar(start[0].Principal); err != nil {
			s.Close()
			return nil, at(stepRead, err)
		}
	}
	return s, nil
}

// find returns the path after redirects, and at least one resource.
func (s *Files) find(at *url.URL, depth, properties string) (*url.URL, []resource, error) {
	header := contentType("application/xml")
	header.Set("Depth", depth)
	question := xml.Header + `<propfind xmlns="DAV:" xmlns:c="urn:ietf:params:xml:ns:caldav"><prop>` + properties + `</prop></propfind>`
	page, err := s.do("PROPFIND", at, header, []byte(question))
	if err != nil {
		return nil, nil, err
	}
	var answer struct {
		Resources []resource `xml:"response"`
	}
	if xml.Unmarshal(page.body, &answer) != nil || len(answer.Resources) == 0 {
		return nil, nil, noSuchPage(page.at.Path + " is not a WebDAV folder")
	}
	return page.at, answer.Resources, nil
}

// follow is like find, for a link in an answer.
func (s *Files) follow(href, depth, properties string) (*url.URL, []resource, error) {
	at, err := s.folder.Parse(strings.TrimSpace(href))
	if err != nil {
		return nil, nil, err
	}
	return s.find(at, depth, properties)
}

func (s *Files) chooseCalendar(principal string) error {
	_, owner, err := s.follow(principal, "0", davHome)
	if err != nil || len(owner[0].Homes) == 0 || owner[0].Homes[0] == "" {
		return err
	}
	// Stalwart lists the homes of accounts that share a calendar after the account's own.
	home, calendars, err := s.follow(owner[0].Homes[0], "1", davType+davComponents)
	s.home, s.folder = home, nil
	for _, calendar := range calendars {
		if _, temporary := mark.Parse(calendar.name()); calendar.takesEvents() && !temporary {
			s.folder = home.JoinPath(calendar.name() + "/")
			break
		}
	}
	return err
}

func (s *Files) suffix() string {
	if s.home != nil {
		return ".ics"
	}
	return ".txt"
}

// WriteAndRead writes a new file, and reads it again.
func (s *Files) WriteAndRead(m mark.Mark) error {
	folder, header, content := s.folder, contentType("text/plain"), []byte(m.Text())
	if s.home != nil {
		header, content = contentType("text/calendar"), m.Event()
	}
	if folder == nil {
		folder = s.home.JoinPath(m.String() + "/")
		if _, err := s.do("MKCALENDAR", folder, nil, nil); err != nil {
			return at(stepWrite, err)
		}
	}
	file := folder.JoinPath(m.String() + s.suffix())
	if _, err := s.do(http.MethodPut, file, header, content); err != nil {
		return at(stepWrite, err)
	}
	page, err := s.do(http.MethodGet, file, nil, nil)
	if err == nil && !bytes.Contains(page.body, []byte(m.String())) {
		err = errContent
	}
	return at(stepRead, err)
}

// Delete removes the files and calendars whose names are chosen marks.
func (s *Files) Delete(chosen func(mark.Mark) bool) error {
	if err := s.deleteIn(s.folder, s.suffix(), chosen); err != nil {
		return at(stepDelete, err)
	}
	return at(stepDelete, s.deleteIn(s.home, "/", chosen))
}

func (s *Files) deleteIn(folder *url.URL, suffix string, chosen func(mark.Mark) bool) error {
	if folder == nil {
		return nil
	}
	_, entries, err := s.find(folder, "1", davType)
	for _, entry := range entries {
		name := entry.name()
		if entry.Collection != nil {
			name += "/"
		}
		stem, fits := strings.CutSuffix(name, suffix)
		if m, marked := mark.Parse(stem); !fits || !marked || !chosen(m) {
			continue
		}
		if _, refusal := s.do(http.MethodDelete, folder.JoinPath(name), nil, nil); refusal != nil {
			// Another verifier may have deleted it.
			if _, _, err := s.find(folder.JoinPath(name), "0", davType); !isNoSuchPage(err) {
				return refusal
			}
		}
	}
	return err
}
