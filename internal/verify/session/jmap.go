package session

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"roster/internal/slice"
	"roster/internal/verify/mark"
)

const (
	jmapCore = "urn:ietf:params:jmap:core"
	jmapMail = "urn:ietf:params:jmap:mail"
	jmapMark = "header:" + mark.Header + ":asText"
	// jmapPage is the number of objects in one call. RFC 8620 suggests that servers allow 500.
	jmapPage = 200
)

type object = map[string]any

// jmap is a Mailbox and a Writer.
type jmap struct {
	*web
	api     *url.URL
	account string
	// headers has the header with the mark, or "", for each message that was fetched.
	headers map[string]string
}

func (c *Client) openJMAP(ctx context.Context) (Mailbox, error) {
	s := &jmap{headers: make(map[string]string)}
	_, err := c.openWeb(ctx, func(w *web) error {
		s.web = w
		return atFirstPath(s.readSession, c.Endpoint.GetPath(), "/.well-known/jmap")
	})
	if err != nil {
		return nil, err
	}
	return s, nil
}

func (s *jmap) readSession(at *url.URL) error {
	page, err := s.do(http.MethodGet, at, nil, nil)
	if err != nil {
		return err
	}
	var session struct {
		APIURL          string
		PrimaryAccounts map[string]string
	}
	if json.Unmarshal(page.body, &session) != nil || session.PrimaryAccounts[jmapMail] == "" {
		return noSuchPage(page.at.Path + " is not a JMAP session with a mail account")
	}
	s.account = session.PrimaryAccounts[jmapMail]
	s.api, err = page.at.Parse(session.APIURL)
	return err
}

// call calls one method.
func (s *jmap) call(method string, arguments object, result any) error {
	arguments["accountId"] = s.account
	request, err := json.Marshal(object{"using": []string{jmapCore, jmapMail}, "methodCalls": [][]any{{method, arguments, "0"}}})
	if err != nil {
		return err
	}
	page, err := s.do(http.MethodPost, s.api, contentType("application/json"), request)
	if err != nil {
		return err
	}
	var response struct{ MethodResponses [][3]json.RawMessage }
	if json.Unmarshal(page.body, &response) != nil || len(response.MethodResponses) == 0 {
		return fmt.Errorf("%s: the answer is not JMAP", method)
	}
	name, answer := response.MethodResponses[0][0], response.MethodResponses[0][1]
	if string(name) == `"error"` {
		return fmt.Errorf("%s: %s", method, answer)
	}
	return json.Unmarshal(answer, result)
}

func (s *jmap) List(depth Depth) (items []Item, _ error) {
	var found struct{ IDs []string }
	newestFirst := []object{{"property": "receivedAt", "isAscending": false}}
	if err := s.call("Email/query", object{"sort": newestFirst, "limit": depth}, &found); err != nil {
		return nil, at(stepRead, err)
	}
	unseen := slice.Filter(found.IDs, func(id string) bool { _, seen := s.headers[id]; return !seen })
	for ids := range slices.Chunk(unseen, jmapPage) {
		var got struct{ List []object }
		if err := s.call("Email/get", object{"ids": ids, "properties": []string{"id", jmapMark}}, &got); err != nil {
			return nil, at(stepRead, err)
		}
		for _, email := range got.List {
			header, _ := email[jmapMark].(string)
			s.headers[fmt.Sprint(email["id"])] = strings.TrimSpace(header)
		}
	}
	for _, id := range found.IDs {
		if m, marked := mark.Parse(s.headers[id]); marked {
			items = append(items, Item{Mark: m, id: id})
		}
	}
	return items, nil
}

func (s *jmap) Read(item Item) error {
	var got struct {
		List []struct{ BodyValues json.RawMessage }
	}
	arguments := object{"ids": []string{item.id}, "properties": []string{"textBody", "bodyValues"}, "fetchTextBodyValues": true}
	if err := s.call("Email/get", arguments, &got); err != nil {
		return at(stepRead, err)
	}
	if len(got.List) == 0 || !strings.Contains(string(got.List[0].BodyValues), item.Mark.String()) {
		return at(stepRead, errContent)
	}
	return nil
}

func (s *jmap) Write(m mark.Mark) error {
	var inboxes struct{ IDs []string }
	if err := s.call("Mailbox/query", object{"filter": object{"role": "inbox"}}, &inboxes); err != nil {
		return at(stepWrite, err)
	}
	if len(inboxes.IDs) == 0 {
		return at(stepWrite, errors.New("the account has no inbox"))
	}
	own := []object{{"email": s.client.Account.Address}}
	email := object{
		"mailboxIds": object{inboxes.IDs[0]: true}, "from": own, "to": own, "subject": mark.Subject, jmapMark: m.String(),
		"textBody": []object{{"partId": "1", "type": "text/plain"}}, "bodyValues": object{"1": object{"value": m.Text()}},
	}
	return at(stepWrite, s.set(object{"create": object{"new": email}}))
}

func (s *jmap) Delete(items []Item) error {
	for ids := range slices.Chunk(slice.Map(items, func(item Item) string { return item.id }), jmapPage) {
		if err := s.set(object{"destroy": ids}); err != nil {
			return at(stepDelete, err)
		}
	}
	return nil
}

func (s *jmap) set(arguments object) error {
	type refusals map[string]struct{ Type, Description string }
	var result struct{ NotCreated, NotDestroyed refusals }
	err := s.call("Email/set", arguments, &result)
	for _, refused := range []refusals{result.NotCreated, result.NotDestroyed} {
		for _, refusal := range refused {
			if refusal.Type != "notFound" { // another verifier may have deleted it
				return fmt.Errorf("the server refuses Email/set: %s %s", refusal.Type, refusal.Description)
			}
		}
	}
	return err
}
