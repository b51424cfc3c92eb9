package stalwart

import (
	"reflect"
	"testing"

	home "roster/agent/internal/mailserver/stalwart"
)

// The agent finds a driver's abilities by optional interfaces, so the compiler does not notice a missing method.
func TestEachMethodOfTheHomesDriversIsForwarded(t *testing.T) {
	for released, original := range map[reflect.Type]reflect.Type{
		reflect.TypeFor[*Driver]():  reflect.TypeFor[*home.Driver](),
		reflect.TypeFor[*Foreign](): reflect.TypeFor[*home.Foreign](),
	} {
		for method := range original.Methods() {
			name := method.Name
			if _, has := released.MethodByName(name); !has {
				t.Errorf("%v lacks %s; fix: forward it, and add it to scripts/accepted-names.txt", released, name)
			}
		}
	}
}
