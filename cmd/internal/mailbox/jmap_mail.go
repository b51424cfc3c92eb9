package mailbox

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/mail"
	"slices"
	"strings"

	"github.com/emersion/go-imap/v2"
)

// The text of each error is its type in JMAP.
var (
	errUnknownMethod     = errors.New("unknownMethod")
	errUnsupportedFilter = errors.New("unsupportedFilter")
	errServerFail        = errors.New("serverFail")
)

// arguments has the arguments of all methods.
type arguments struct {
	Filter                   object
	Limit                    int
	IDs, Properties, Destroy []string
	Create                   map[string]object
}

func (c *call) run(store *Store) (object, error) {
	switch c.method {
	case "Mailbox/query":
		return object{"ids": []string{jmapInbox}}, nil
	case "Email/query":
		return queryEmails(store.list(), c.arguments)
	case "Email/get":
		return getEmails(store.list(), c.arguments), nil
	case "Email/set":
		return setEmails(store, c.arguments)
	}
	return nil, errUnknownMethod
}

func emailID(uid imap.UID) string { return fmt.Sprint("m", uid) }

// queryEmails always puts the newest message first.
func queryEmails(messages []Message, a arguments) (object, error) {
	if len(a.Filter) > 0 {
		return nil, errUnsupportedFilter
	}
	ids := []string{}
	for _, m := range slices.Backward(messages) {
		if a.Limit == 0 || len(ids) < a.Limit {
			ids = append(ids, emailID(m.UID))
		}
	}
	return object{"ids": ids}, nil
}

func getEmails(messages []Message, a arguments) object {
	list := []object{}
	for _, m := range messages {
		if a.IDs == nil || slices.Contains(a.IDs, emailID(m.UID)) {
			list = append(list, emailOf(m, a.Properties))
		}
	}
	return object{"list": list}
}

// emailOf shows the whole body as one part of plain text.
func emailOf(m Message, properties []string) object {
	email := object{"id": emailID(m.UID)}
	parsed, err := mail.ReadMessage(bytes.NewReader(m.Text))
	if err != nil {
		return email
	}
	for _, property := range properties {
		if value := parsed.Header.Get(headerOf(property)); value != "" {
			email[property] = value
		}
	}
	if slices.Contains(properties, "bodyValues") {
		body, _ := io.ReadAll(parsed.Body) // it is in memory
		email["textBody"] = []object{{"partId": "1", "type": "text/plain"}}
		email["bodyValues"] = object{"1": object{"value": string(body)}}
	}
	return email
}

// headerOf returns the name of the header that a property stands for, or "".
func headerOf(property string) string {
	if property == "subject" {
		return "Subject"
	}
	if name, is := strings.CutPrefix(property, "header:"); is {
		return strings.TrimSuffix(name, ":asText")
	}
	return ""
}

func setEmails(store *Store, a arguments) (object, error) {
	created := object{}
	for name, email := range a.Create {
		added, err := store.add(textOf(email), &imap.AppendOptions{})
		if err != nil {
			return nil, errServerFail
		}
		created[name] = object{"id": emailID(added.UID)}
	}
	var uids imap.UIDSet
	var destroyed []string
	for _, m := range store.list() {
		if id := emailID(m.UID); slices.Contains(a.Destroy, id) {
			uids.AddNum(m.UID)
			destroyed = append(destroyed, id)
		}
	}
	if store.remove(uids) != nil {
		return nil, errServerFail
	}
	return object{"created": created, "destroyed": destroyed}, nil
}

// textOf is the reverse of emailOf.
func textOf(email object) (text []byte) {
	for _, property := range slices.Sorted(maps.Keys(email)) {
		if name := headerOf(property); name != "" {
			text = fmt.Appendf(text, "%s: %v\r\n", name, email[property])
		}
	}
	text = append(text, "\r\n"...)
	parts, _ := email["bodyValues"].(object)
	for _, id := range slices.Sorted(maps.Keys(parts)) {
		part, _ := parts[id].(object)
		text = fmt.Append(text, part["value"])
	}
	return text
}
