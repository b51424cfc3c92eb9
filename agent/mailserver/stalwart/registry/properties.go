package registry

import (
	"fmt"
	"slices"
	"strings"
)

const typeProperty = "@type"

func isTypeStep(step string) bool { return step != typeProperty && strings.HasPrefix(step, "@") }

// properties returns the names to ask for, the former ones too.
func (s schema) properties() []string {
	names := append([]string{"id"}, s.optional...)
	for _, path := range s.paths {
		steps := strings.Split(path, "/")
		if isTypeStep(steps[0]) {
			names, steps = append(names, typeProperty), steps[1:]
		}
		names = append(names, steps[0])
		if former, has := s.former[steps[0]]; has {
			names = append(names, former)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// complete gives the properties of an object today's names. It returns an error if one is absent.
func (s schema) complete(o Object) error {
	for _, path := range s.paths {
		if absent := s.follow(o, strings.Split(path, "/")); absent != "" {
			return fmt.Errorf("it lacks the property %s", absent)
		}
	}
	return nil
}

// follow returns the first property on a path that is absent, or "".
func (s schema) follow(o Object, steps []string) (absent string) {
	if o == nil || len(steps) == 0 {
		return ""
	}
	step, rest := steps[0], steps[1:]
	if step == "*" {
		for key := range o {
			if absent := s.follow(o.Inner(key), rest); absent != "" {
				return absent
			}
		}
		return ""
	}
	if isTypeStep(step) {
		switch o.Text(typeProperty) {
		case "":
			return typeProperty
		case step[1:]:
			return s.follow(o, rest)
		}
		return ""
	}
	if _, has := o[step]; !has {
		value, hasFormer := o[s.former[step]]
		if !hasFormer {
			return step
		}
		o[step] = value
	}
	return s.follow(o.Inner(step), rest)
}
