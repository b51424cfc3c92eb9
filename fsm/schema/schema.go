// Package schema owns the numbers of the schemas, for the state machine and for the packages
// whose rules it applies. It must not know what a schema changes: each rule says that itself.
// The package is frozen: a change of its results needs a schema.
package schema

// Number is a schema.
type Number uint32

// The schemas. docs/develop/state.md says when a change needs one.
const (
	First  Number = 1
	Second Number = 2
	Third  Number = 3
	Fourth Number = 4
	Fifth  Number = 5
	Sixth  Number = 6
)

// Since reports whether the rules of another schema apply under n. 0 stands for the newest
// schema, so that plans and files without a cluster use the newest rules.
func (n Number) Since(other Number) bool { return n == 0 || n >= other }
