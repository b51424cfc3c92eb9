package config

import (
	"errors"
	"slices"
	"testing"

	"roster/proto/strictyaml"
)

func TestWrongNeedsAreRefusedWithTheirPlace(t *testing.T) {
	for _, c := range []struct {
		a, b  string
		lines []int
	}{
		{"[b]", "[]", nil},
		{"[x]", "[]", []int{5}},
		{"[a]", "[]", []int{5}},
		{"[]", "[a, a]", []int{6}},
		{"[b]", "[a]", []int{5, 6}},
	} {
		_, err := parseConfig("agent.yaml", []byte(`node: mail-1
dir: data
members: [127.0.0.1:7401]
daemons:
  - {name: a, driver: builtin, services: [{name: a}], keep_running: false, needs: `+c.a+`}
  - {name: b, driver: builtin, services: [{name: b}], keep_running: true, needs: `+c.b+`}
`), nil)
		all, _ := errors.AsType[strictyaml.Errors](err)
		var lines []int
		for _, e := range all {
			if lines = append(lines, e.Line); e.Fix == "" {
				t.Errorf("no fix: %v", e)
			}
		}
		if !slices.Equal(lines, c.lines) {
			t.Errorf("%s and %s: %v", c.a, c.b, err)
		}
	}
}
