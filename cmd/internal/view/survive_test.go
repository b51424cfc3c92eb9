package view_test

import (
	"strings"
	"testing"

	"roster/cmd/internal/view"
	v1 "roster/proto/roster/v1"
)

func TestStatusPromisesAPlaceOnlyTogetherWithTheStore(t *testing.T) {
	for name, c := range map[string]struct {
		survival   *v1.Survival
		namesStore bool
	}{
		"a node":   {&v1.Survival{AnyNode: true}, false},
		"a zone":   {&v1.Survival{AnyNode: true, AnyZone: true}, true},
		"a region": {&v1.Survival{AnyRegion: true}, true},
	} {
		status := view.Status(terminal, &v1.Status{State: v1.StatusState_STATUS_STATE_OK, Survival: c.survival}, false)
		if strings.Contains(status, "store") != c.namesStore {
			t.Errorf("the cluster survives the loss of %s:\n%s", name, status)
		}
	}
}
