package stalwart

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
)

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
	return object{"using": []string{"urn:ietf:params:jmap:core", "urn:stalwart:jmap"}, "methodCalls": calls}
}

// objects calls one JMAP method and decodes its answer.
func (a api) objects(ctx context.Context, method string, arguments, answer any) error {
	var got struct {
		Responses [][]json.RawMessage `json:"methodResponses"`
	}
	if err := a.call(ctx, http.MethodPost, "/jmap/", jmapRequest([]any{method, arguments, "0"}), &got); err != nil {
		return err
	}
	if len(got.Responses) == 0 || len(got.Responses[0]) < 2 {
		return fmt.Errorf("Stalwart gives no answer to %s", method)
	}
	name, content := strings.Trim(string(got.Responses[0][0]), `"`), got.Responses[0][1]
	if name != method {
		return fmt.Errorf("Stalwart answers %s with %s %s", method, name, content)
	}
	return json.Unmarshal(content, answer)
}

// list returns objects of a kind, such as x:NetworkListener. Without ids, it returns all.
func (a api) list(ctx context.Context, kind string, ids ...string) ([]object, error) {
	var answer struct {
		List []object `json:"list"`
	}
	err := a.objects(ctx, kind+"/get", object{"ids": ids}, &answer)
	return answer.List, err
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
		return "", fmt.Errorf("Stalwart does not create %s: %s", kind, answer.NotCreated["n"].fault())
	}
	return answer.Created["n"].text("id"), nil
}

// update changes the only object of a kind.
func (a api) update(ctx context.Context, kind string, changes object) error {
	var answer struct {
		NotUpdated map[string]object `json:"notUpdated"`
	}
	if err := a.objects(ctx, kind+"/set", object{"update": object{"singleton": changes}}, &answer); err != nil {
		return err
	}
	if refused := answer.NotUpdated["singleton"]; refused != nil {
		return fmt.Errorf("Stalwart does not change %s: %s", kind, refused.fault())
	}
	return nil
}

// applySettings makes new settings take effect on all nodes. If one setting has an
// error, Stalwart applies none.
func (a api) applySettings(ctx context.Context) error {
	_, err := a.create(ctx, "x:Action", object{"@type": "ReloadSettings"})
	if err != nil && strings.Contains(err.Error(), "SpamPyzor") {
		return fmt.Errorf("Stalwart applies no new settings, since DNS does not know the host of Pyzor: correct DNS, or turn Pyzor off as docs/mail-servers/stalwart.md says: %w", err)
	}
	return err
}
