// Package schema has the only list of the schemas' numbers. It must not know what a schema
// changes: each rule says that itself.
// The package is frozen: a change of its results needs a schema.
package schema

// Number is a schema.
type Number uint32

// The schemas. docs/develop/state.md says when a change needs one.
const (
	First  = 1
	Second = 2
	Third  = 3
	Fourth = 4
	Fifth  = 5
	Sixth  = 6
)

// Since reports whether the rules of another schema apply under n. 0 stands for the newest
// schema, so that plans and files without a cluster use the newest rules.
func (n Number) Since(other Number) bool { return n == 0 || n >= other }
