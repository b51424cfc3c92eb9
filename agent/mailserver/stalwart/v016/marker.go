package v016

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"roster/agent/mailserver/stalwart/registry"
	"roster/agent/mailserver/stalwart/v016/hearing"
)

// The marker is the description of a group without members or permissions. See package hearing.
const markerGroup = "roster-hearing"

var errNoMarker = errors.New("the group " + markerGroup + " does not exist yet")

// findMarker returns the id of the group, or errNoMarker.
func findMarker(ctx context.Context, a registry.Client) (string, error) {
	var found struct{ IDs []string }
	err := a.Invoke(ctx, registry.Account.Method("query"), registry.Object{"filter": registry.Object{"name": markerGroup}}, &found)
	if err != nil || len(found.IDs) == 0 {
		return "", cmp.Or(err, errNoMarker)
	}
	return found.IDs[0], nil
}

// createMarker creates the group, unless the nodes are not meant to hear each other.
func createMarker(ctx context.Context, a registry.Client, text string) (id string, err error) {
	if has, err := a.HasCoordinator(ctx); !has {
		return "", cmp.Or(err, errors.New("Stalwart has no coordinator"))
	}
	domain, _, err := a.Domain(ctx, "")
	if domain == nil {
		return "", cmp.Or(err, errors.New("Stalwart has no domain yet"))
	}
	return a.Create(ctx, registry.Account, registry.Object{"@type": "Group", "name": markerGroup, "domainId": domain.Text("id"),
		"description": text, "permissions": registry.Object{"@type": "Replace"}})
}

// viewMarker reads the group as a setting, which comes from the database, and then as a principal, which
// comes from the cache of accounts.
func viewMarker(ctx context.Context, a registry.Client, id string) (view hearing.View, err error) {
	for _, read := range []struct {
		method string
		into   *string
	}{{registry.Account.Method("get"), &view.Stored}, {"Principal/get", &view.Cached}} {
		var got struct{ List []registry.Object }
		err := a.Invoke(ctx, read.method, registry.Object{"ids": []string{id}, "properties": []string{"description"}}, &got)
		if err != nil || len(got.List) == 0 {
			return view, cmp.Or(err, errNoMarker)
		}
		*read.into = got.List[0].Text("description")
	}
	if !strings.HasPrefix(view.Stored, hearing.MarkerText) {
		return view, errors.New("the account " + markerGroup + " is not Roster's; to try it, rename or delete that account")
	}
	return view, nil
}
