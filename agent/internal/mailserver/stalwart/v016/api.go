package v016

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"roster/agent/internal/mailserver/stalwart/admin"
)

// api calls the management API of 0.16, which is JMAP.
type api struct{ admin.Client }

// object is one settings object of 0.16 in JMAP.
type object map[string]any

func (o object) text(key string) string { text, _ := o[key].(string); return text }

func (o object) inner(key string) object { inner, _ := o[key].(map[string]any); return inner }

// has reports whether a JMAP set such as {"a":true} contains a member.
func (o object) has(member string) bool { on, _ := o[member].(bool); return on }

// fault returns the reason for Stalwart's refusal, and the setting that causes it.
// A reload fails for an error in any setting.
func (o object) fault() string {
	text := o.text("description")
	if text == "" {
		return fmt.Sprint(map[string]any(o))
	}
	if setting := o.inner("objectId").text("object"); setting != "" {
		text = setting + ": " + text
	}
	return text
}

func jmapRequest(calls ...[]any) object {
	using := []string{"urn:ietf:params:jmap:core", "urn:stalwart:jmap"}
	if calls[0][0] == "Principal/get" {
		using = append(using, "urn:ietf:params:jmap:principals")
	}
	return object{"using": using, "methodCalls": calls}
}

// objects calls one JMAP method and decodes its answer.
func (a api) objects(ctx context.Context, method string, arguments, answer any) error {
	var got struct {
		Responses [][]json.RawMessage `json:"methodResponses"`
	}
	if err := a.Call(ctx, http.MethodPost, "/jmap/", jmapRequest([]any{method, arguments, "0"}), &got); err != nil {
		return err
	}
	if len(got.Responses) == 0 || len(got.Responses[0]) < 2 {
		return fmt.Errorf("Stalwart gives no answer to %s", method)
	}
	name, content := strings.Trim(string(got.Responses[0][0]), `"`), got.Responses[0][1]
	if name != method {
		var fault object
		if json.Unmarshal(content, &fault) == nil && slices.Contains([]string{"serverUnavailable", "serverFail"}, fault.text("type")) {
			return fmt.Errorf("%w: it answers %s with %s", admin.ErrStore, method, fault.text("type"))
		}
		return fmt.Errorf("Stalwart answers %s with %s %s", method, name, content)
	}
	return json.Unmarshal(content, answer)
}

// list returns objects of a kind, such as x:NetworkListener. Without ids, it returns the
// first 500.
func (a api) list(ctx context.Context, kind string, ids ...string) ([]object, error) {
	var answer struct {
		List []object `json:"list"`
	}
	err := a.objects(ctx, kind+"/get", object{"ids": ids}, &answer)
	return answer.List, err
}

// all returns the named properties of all objects of a kind, however many there are.
func (a api) all(ctx context.Context, kind string, properties ...string) ([]object, error) {
	const page = 100 // below Stalwart's usual limits for a query and for a get
	var found []object
	for position := 0; ; {
		var ids struct{ IDs []string }
		var got struct{ List []object }
		if err := a.objects(ctx, kind+"/query", object{"position": position, "limit": page}, &ids); err != nil || len(ids.IDs) == 0 {
			return found, err
		}
		if err := a.objects(ctx, kind+"/get", object{"ids": ids.IDs, "properties": append(properties, "id")}, &got); err != nil {
			return nil, err
		}
		found, position = append(found, got.List...), position+len(ids.IDs)
	}
}

// singleton returns the single object of a kind, such as x:Http. A list of all objects does
// not contain it.
func (a api) singleton(ctx context.Context, kind string) (object, error) {
	found, err := a.list(ctx, kind, "singleton")
	if err != nil || len(found) == 0 {
		return nil, err
	}
	return found[0], nil
}

// Errors of a change that Stalwart does not make. errTaken means that the name exists already.
var (
	errDeclined = errors.New("Stalwart declines")
	errTaken    = fmt.Errorf("%w", errDeclined)
)

// destroy deletes an object, if it exists.
func (a api) destroy(ctx context.Context, kind, id string) error {
	return a.objects(ctx, kind+"/set", object{"destroy": []string{id}}, &object{})
}

// create creates an object and returns its id.
func (a api) create(ctx context.Context, kind string, o object) (string, error) {
	var answer struct {
		Created    map[string]object `json:"created"`
		NotCreated map[string]object `json:"notCreated"`
	}
	if err := a.objects(ctx, kind+"/set", object{"create": object{"n": o}}, &answer); err != nil {
		return "", err
	}
	if answer.Created["n"] == nil {
		why := errDeclined
		if answer.NotCreated["n"].text("type") == "primaryKeyViolation" {
			why = errTaken
		}
		return "", fmt.Errorf("%w to create %s: %s", why, kind, answer.NotCreated["n"].fault())
	}
	return answer.Created["n"].text("id"), nil
}

// change changes one object.
func (a api) change(ctx context.Context, kind, id string, changes object) error {
	var answer struct {
		NotUpdated map[string]object `json:"notUpdated"`
	}
	if err := a.objects(ctx, kind+"/set", object{"update": object{id: changes}}, &answer); err != nil {
		return err
	}
	if refused := answer.NotUpdated[id]; refused != nil {
		return fmt.Errorf("%w to change %s: %s", errDeclined, kind, refused.fault())
	}
	return nil
}

// applySettings makes new settings take effect on all nodes. If one setting has an
// error, Stalwart applies none.
func (a api) applySettings(ctx context.Context) error {
	reload := func(ctx context.Context, c admin.Client) error {
		_, err := api{c}.create(ctx, "x:Action", object{"@type": "ReloadSettings"})
		return err
	}
	err := a.Long(ctx, reload, readStore)
	if err != nil && strings.Contains(err.Error(), "SpamPyzor") {
		return fmt.Errorf("Stalwart applies no new settings, since DNS does not know the host of Pyzor: correct DNS, or turn Pyzor off as docs/mail-servers/stalwart/new.md says: %w", err)
	}
	return err
}

// items returns a list, which JMAP has as an object with numbers as keys.
func (o object) items(key string) (all []object) {
	for _, number := range slices.Sorted(maps.Keys(o.inner(key))) {
		all = append(all, o.inner(key).inner(number))
	}
	return all
}
