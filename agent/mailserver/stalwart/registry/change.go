package registry

import (
	"context"
	"fmt"
	"strings"

	"roster/agent/mailserver/stalwart/admin"
)

// Create creates an object and returns its id.
func (c Client) Create(ctx context.Context, kind Kind, o Object) (string, error) {
	var answer struct{ Created, NotCreated map[string]Object }
	if err := c.Invoke(ctx, kind.Method("set"), Object{"create": Object{"n": o}}, &answer); err != nil {
		return "", err
	}
	if answer.Created["n"] == nil {
		return "", refusal("create", kind, answer.NotCreated["n"])
	}
	return answer.Created["n"].Text("id"), nil
}

// Change changes one object.
func (c Client) Change(ctx context.Context, kind Kind, id string, changes Object) error {
	var answer struct{ NotUpdated map[string]Object }
	if err := c.Invoke(ctx, kind.Method("set"), Object{"update": Object{id: changes}}, &answer); err != nil {
		return err
	}
	if refused := answer.NotUpdated[id]; refused != nil {
		return refusal("change", kind, refused)
	}
	return nil
}

// refusal returns the error for a change that Stalwart has not made.
func refusal(verb string, kind Kind, why Object) error {
	switch why.Text("type") {
	case "primaryKeyViolation":
		return fmt.Errorf("%w to %s %s: %s", ErrTaken, verb, kind, why.fault())
	case "invalidPatch": // also for a property that it does not know
		return fmt.Errorf("%w: %w to %s %s: %s", ErrUnknown, ErrDeclined, verb, kind, why.fault())
	}
	return fmt.Errorf("%w to %s %s: %s", ErrDeclined, verb, kind, why.fault())
}

// Destroy deletes an object, if it exists.
func (c Client) Destroy(ctx context.Context, kind Kind, id string) error {
	return c.Invoke(ctx, kind.Method("set"), Object{"destroy": []string{id}}, &Object{})
}

// Act makes all nodes do something, such as InvalidateCaches.
func (c Client) Act(ctx context.Context, action string) error {
	_, err := c.Create(ctx, Action, Object{"@type": action})
	return err
}

// Reload makes new settings take effect on all nodes. If one setting has an error, Stalwart applies none.
func (c Client) Reload(ctx context.Context) error {
	reload := func(ctx context.Context, patient admin.Client) error {
		return Client{patient}.Act(ctx, "ReloadSettings")
	}
	read := func(ctx context.Context, usual admin.Client) error { return Client{usual}.ReadStore(ctx) }
	err := c.Long(ctx, reload, read)
	if err != nil && strings.Contains(err.Error(), "SpamPyzor") {
		return fmt.Errorf("Stalwart applies no new settings, since DNS does not know the host of Pyzor: correct DNS, or turn Pyzor off in x:SpamPyzor: %w", err)
	}
	return err
}
