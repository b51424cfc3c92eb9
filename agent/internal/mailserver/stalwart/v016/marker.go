package v016

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"roster/agent/internal/mailserver/stalwart/hearing"
)

// The marker is the description of a group without members or permissions. See package hearing.
const markerGroup = "roster-hearing"

var errNoMarker = errors.New("the group " + markerGroup + " does not exist yet")

// findMarker returns the id of the group, or errNoMarker.
func (a api) findMarker(ctx context.Context) (string, error) {
	var found struct{ IDs []string }
	err := a.objects(ctx, "x:Account/query", object{"filter": object{"name": markerGroup}}, &found)
	if err != nil || len(found.IDs) == 0 {
		return "", cmp.Or(err, errNoMarker)
	}
	return found.IDs[0], nil
}

// createMarker creates the group, unless the nodes are not meant to hear each other.
func (a api) createMarker(ctx context.Context, text string) (id string, err error) {
	if has, err := a.hasCoordinator(ctx); !has {
		return "", cmp.Or(err, errors.New("Stalwart has no coordinator"))
	}
	domain, _, err := a.domainOf(ctx, "")
	if domain == nil {
		return "", cmp.Or(err, errors.New("Stalwart has no domain yet"))
	}
	return a.create(ctx, "x:Account", object{"@type": "Group", "name": markerGroup, "domainId": domain.text("id"),
		"description": text, "permissions": object{"@type": "Replace"}})
}

func (a api) hasCoordinator(ctx context.Context) (bool, error) {
	coordinator, err := a.singleton(ctx, "x:Coordinator")
	return cmp.Or(coordinator.text("@type"), "Disabled") != "Disabled", err
}

// viewMarker reads the group as a setting, which comes from the database, and then as a principal, which
// comes from the cache of accounts.
func (a api) viewMarker(ctx context.Context, id string) (view hearing.View, err error) {
	for _, read := range []struct {
		method string
		into   *string
	}{{"x:Account/get", &view.Stored}, {"Principal/get", &view.Cached}} {
		var got struct{ List []object }
		err := a.objects(ctx, read.method, object{"ids": []string{id}, "properties": []string{"description"}}, &got)
		if err != nil || len(got.List) == 0 {
			return view, cmp.Or(err, errNoMarker)
		}
		*read.into = got.List[0].text("description")
	}
	if !strings.HasPrefix(view.Stored, hearing.MarkerText) {
		return view, errors.New("the account " + markerGroup + " is not Roster's; to try it, rename or delete that account")
	}
	return view, nil
}
