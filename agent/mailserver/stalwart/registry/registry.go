// Package registry reads and changes the settings that Stalwart keeps in its database. It owns the names of
// all kinds and properties that Roster reads, in each version; see schemas. It must not know which process it
// calls, or what Roster does with a setting. Begin reading at Client.List.
package registry

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"roster/agent/mailserver/stalwart/admin"
)

// Errors of a call with a known cause.
var (
	// ErrUnknown means that this Stalwart lacks a method or a property that Roster needs.
	ErrUnknown = errors.New("this Stalwart's API differs from those that Roster knows")
	// ErrDeclined means that Stalwart does not make a change.
	ErrDeclined = errors.New("Stalwart declines")
	// ErrTaken is the ErrDeclined for a name that exists already.
	ErrTaken = fmt.Errorf("%w", ErrDeclined)
)

// Client calls the management API, which is JMAP.
type Client struct{ admin.Client }

// Request returns the body of a request with some calls.
func Request(calls ...[]any) Object {
	using := []string{"urn:ietf:params:jmap:core", "urn:stalwart:jmap"}
	if calls[0][0] == "Principal/get" {
		using = append(using, "urn:ietf:params:jmap:principals")
	}
	return Object{"using": using, "methodCalls": calls}
}

// Method returns the name of a method of a kind, such as x:Domain/get.
func (k Kind) Method(verb string) string { return string(k) + "/" + verb }

// Invoke calls one JMAP method and decodes its answer.
func (c Client) Invoke(ctx context.Context, method string, arguments, answer any) error {
	var got struct {
		Responses [][]json.RawMessage `json:"methodResponses"`
	}
	if err := c.Call(ctx, http.MethodPost, "/jmap/", Request([]any{method, arguments, "0"}), &got); err != nil {
		return err
	}
	if len(got.Responses) == 0 || len(got.Responses[0]) < 2 {
		return fmt.Errorf("Stalwart gives no answer to %s", method)
	}
	name, content := strings.Trim(string(got.Responses[0][0]), `"`), got.Responses[0][1]
	if name == method {
		return json.Unmarshal(content, answer)
	}
	var fault Object
	_ = json.Unmarshal(content, &fault) // without a type, the last case applies
	switch kind := fault.Text("type"); kind {
	case "serverUnavailable", "serverFail":
		return fmt.Errorf("%w: it answers %s with %s", admin.ErrStore, method, kind)
	case "unknownMethod", "unsupportedFilter", "invalidArguments":
		return fmt.Errorf("%w: it answers %s with %s", ErrUnknown, method, kind)
	}
	return fmt.Errorf("Stalwart answers %s with %s %s", method, name, content)
}

// List returns objects of a kind, with the properties of its schema. Without ids, it returns the first 500.
func (c Client) List(ctx context.Context, kind Kind, ids ...string) ([]Object, error) {
	var answer struct{ List []Object }
	s := schemas[kind]
	if err := c.Invoke(ctx, kind.Method("get"), Object{"ids": ids, "properties": s.properties()}, &answer); err != nil {
		return nil, err
	}
	for _, o := range answer.List {
		if err := s.complete(o); err != nil {
			return nil, fmt.Errorf("%w: in its answer to %s, %w", ErrUnknown, kind.Method("get"), err)
		}
	}
	return answer.List, nil
}

// All is like List, for all objects of a kind, however many there are.
func (c Client) All(ctx context.Context, kind Kind) ([]Object, error) {
	const page = 100 // below Stalwart's usual limits for a query and for a get
	var found []Object
	for position := 0; ; {
		var ids struct{ IDs []string }
		if err := c.Invoke(ctx, kind.Method("query"), Object{"position": position, "limit": page}, &ids); err != nil || len(ids.IDs) == 0 {
			return found, err
		}
		more, err := c.List(ctx, kind, ids.IDs...)
		if err != nil {
			return nil, err
		}
		found, position = append(found, more...), position+len(ids.IDs)
	}
}

// Singleton returns the single object of a kind, such as HTTP.
func (c Client) Singleton(ctx context.Context, kind Kind) (Object, error) {
	found, err := c.List(ctx, kind, "singleton")
	if err != nil || len(found) == 0 {
		return nil, err
	}
	return found[0], nil
}

// Count returns the number of objects that fit a filter, which may be nil.
func (c Client) Count(ctx context.Context, kind Kind, filter Object) (uint32, error) {
	var answer struct{ Total *uint32 }
	arguments := Object{"calculateTotal": true, "limit": 1}
	if filter != nil {
		arguments["filter"] = filter
	}
	if err := c.Invoke(ctx, kind.Method("query"), arguments, &answer); err != nil {
		return 0, err
	}
	if answer.Total == nil {
		return 0, fmt.Errorf("%w: its answer to %s has no total", ErrUnknown, kind.Method("query"))
	}
	return *answer.Total, nil
}

// Verify reads objects of each kind but some, and returns the first error. It changes nothing.
func (c Client) Verify(ctx context.Context, but ...Kind) error {
	for _, kind := range slices.Sorted(maps.Keys(schemas)) {
		var err error
		switch {
		case slices.Contains(but, kind):
		case schemas[kind].isSingleton:
			_, err = c.Singleton(ctx, kind)
		default:
			_, err = c.List(ctx, kind)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
