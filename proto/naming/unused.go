package naming

import (
	"fmt"
	"slices"
)

// Unused returns a name that is not taken: base, or base with a number.
func Unused(base string, taken []string) string {
	name := base
	for n := 2; slices.Contains(taken, name); n++ {
		name = fmt.Sprint(base, "-", n)
	}
	return name
}
