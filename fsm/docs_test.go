package fsm

import (
	"os"
	"strings"
	"testing"

	storev1 "roster/proto/roster/store/v1"
)

func TestThePageOnTheStateHasEveryCommand(t *testing.T) {
	page, err := os.ReadFile("../docs/develop/state.md")
	if err != nil {
		t.Fatal(err)
	}
	commands := (&storev1.Command{}).ProtoReflect().Descriptor().Fields()
	for i := range commands.Len() {
		if name := string(commands.Get(i).Message().Name()); !strings.Contains(string(page), "`"+name+"`") {
			t.Errorf("docs/develop/state.md lacks %s", name)
		}
	}
}
