package registry

import (
	"fmt"
	"maps"
	"slices"
)

// Object is one setting of Stalwart, in its JMAP form.
type Object map[string]any

// Text returns a property that is a text, or "".
func (o Object) Text(key string) string { text, _ := o[key].(string); return text }

// Number returns a property that is a number, or 0.
func (o Object) Number(key string) float64 { n, _ := o[key].(float64); return n }

// Inner returns a property that is an object, or nil.
func (o Object) Inner(key string) Object { inner, _ := o[key].(map[string]any); return inner }

// Has reports whether a property is true. A JMAP set such as {"a":true} has its members in this way.
func (o Object) Has(member string) bool { on, _ := o[member].(bool); return on }

// Items returns a list, which JMAP has as an object with numbers as keys.
func (o Object) Items(key string) (all []Object) {
	for _, number := range slices.Sorted(maps.Keys(o.Inner(key))) {
		all = append(all, o.Inner(key).Inner(number))
	}
	return all
}

// fault returns the reason for Stalwart's refusal, and the setting that causes it.
// A reload fails for an error in any setting.
func (o Object) fault() string {
	text := o.Text("description")
	if text == "" {
		return fmt.Sprint(map[string]any(o))
	}
	if setting := o.Inner("objectId").Text("object"); setting != "" {
		text = setting + ": " + text
	}
	return text
}
