package jsonform

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"
	"pgregory.net/rapid"

	"roster/integration/rig/openapi"
)

// A cluster in a test leaves many fields empty. Random messages also reach those. After a change
// of a proto file, this fails until `make generate` has run.
func TestTheOpenAPIFileDescribesWhatIsPrinted(t *testing.T) {
	text, err := os.ReadFile("../../server/http/openapi.json")
	if err != nil {
		t.Fatal(err)
	}
	file := openapi.Read(t, text)
	check := func(t *rapid.T, path string) {
		found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(strings.ReplaceAll(path[1:], "/", ".")))
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		method := found.(protoreflect.MethodDescriptor)
		if err := file.CheckRequest(path, drawJSON(t, method.Input())); err != nil {
			t.Fatalf("the request of %s: %v", path, err)
		}
		if err := file.CheckAnswer(path, http.StatusOK, drawJSON(t, method.Output())); err != nil {
			t.Fatalf("the answer of %s: %v", path, err)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		for _, path := range file.Calls() {
			check(t, path)
		}
	})
}

// drawJSON prints a random message whose enums have known values.
func drawJSON(t *rapid.T, d protoreflect.MessageDescriptor) []byte {
	m := dynamicpb.NewMessage(d)
	fillForAPI(t, m)
	replace(m, protoreflect.EnumKind, func(fd protoreflect.FieldDescriptor) protoreflect.Value {
		values := fd.Enum().Values()
		return protoreflect.ValueOfEnum(values.Get(rapid.IntRange(0, values.Len()-1).Draw(t, "value")).Number())
	})
	printed, err := MarshalCompact(m)
	if err != nil {
		t.Fatal(err)
	}
	return printed
}
