package v015

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"

	"roster/agent/internal/mailserver/stalwart/admin"
)

// api calls the management API of 0.15.
type api struct{ admin.Client }

func call[T any](ctx context.Context, a api, method, path string, body any) (data T, err error) {
	// Some errors have HTTP status 200.
	var answer struct {
		Data    T      `json:"data"`
		Error   string `json:"error"`
		Details string `json:"details"`
	}
	if err := a.Call(ctx, method, "/api/"+path, body, &answer); err != nil {
		return data, err
	}
	if answer.Error != "" {
		return data, fmt.Errorf("Stalwart answers %s /api/%s with %s %s", method, path, answer.Error, answer.Details)
	}
	return answer.Data, nil
}

func (a api) settings(ctx context.Context, query url.Values) (settings, error) {
	return call[settings](ctx, a, http.MethodGet, "settings/keys?"+query.Encode(), nil)
}

func (a api) insert(ctx context.Context, prefix string, values [][2]string) error {
	_, err := call[any](ctx, a, http.MethodPost, "settings", []any{insertion(prefix, values)})
	return err
}

func insertion(prefix string, values [][2]string) map[string]any {
	change := map[string]any{"type": "insert", "prefix": nil, "values": values, "assert_empty": false}
	if prefix != "" {
		change["prefix"] = prefix
	}
	return change
}

// reload applies the stored settings. If one of them has an error, Stalwart
// applies none.
func (a api) reload(ctx context.Context) error { return a.Long(ctx, askForReload, readStore) }

func askForReload(ctx context.Context, c admin.Client) error {
	data, err := call[struct {
		Errors map[string]any `json:"errors"`
	}](ctx, api{c}, http.MethodGet, "reload", nil)
	if err != nil {
		return err
	}
	var faults []error
	for _, key := range slices.Sorted(maps.Keys(data.Errors)) {
		faults = append(faults, fmt.Errorf("Stalwart's setting %s: %v", key, data.Errors[key]))
	}
	if err := errors.Join(faults...); err != nil {
		return fmt.Errorf("Stalwart applies no new settings until these are corrected: %w", err)
	}
	return nil
}
