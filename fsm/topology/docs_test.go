package topology

import (
	"os"
	"regexp"
	"roster/proto/duration"
	"roster/proto/strictyaml"
	"strings"
	"testing"
	"time"
)

func TestTheReferenceNamesEveryKeyAndEveryKnownService(t *testing.T) {
	text, err := os.ReadFile(reference)
	if err != nil {
		t.Fatal(err)
	}
	words := AllServices()
	for _, part := range append(topologyFile.Parts, nodesFile.Parts...) {
		words = append(words, strictyaml.Keys(part.Message.ProtoReflect().Descriptor())...)
	}
	for _, word := range words {
		if !strings.Contains(string(text), "`"+word+"`") && !strings.Contains(string(text), word+":") {
			t.Errorf("the reference does not name %s", word)
		}
	}
}

func TestTheFilesInTheReferenceAreReadAsItSays(t *testing.T) {
	text, err := os.ReadFile(reference)
	if err != nil {
		t.Fatal(err)
	}
	topologies, lists := 0, 0
	for _, block := range regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllSubmatch(text, -1) {
		file := block[1]
		switch {
		case strings.HasPrefix(string(file), "name: "):
			topologies++
			if _, err := Parse("block.yaml", file); err != nil {
				t.Error(err)
			}
		case strings.HasPrefix(string(file), "- "):
			lists++
			if _, err := ParseNodes("block.yaml", file); err != nil {
				t.Error(err)
			}
		}
	}
	if topologies == 0 || lists == 0 {
		t.Errorf("the reference shows %d topologies and %d lists of nodes", topologies, lists)
	}
}

// TestTheReferenceStatesTheBoundsThatAreKept checks that the limits in the
// reference are those in the code.
func TestTheReferenceStatesTheBoundsThatAreKept(t *testing.T) {
	text, err := os.ReadFile(reference)
	if err != nil {
		t.Fatal(err)
	}
	span := func(least, most time.Duration) string {
		return duration.Text(least) + " to " + duration.Text(most)
	}
	for _, c := range []struct{ key, bound string }{
		{"drain_timeout", span(minDrain, maxDrain)},
		{"down_after", span(minDownAfter, maxDownAfter)},
		{"replace_after", span(minDownAfter, maxReplaceAfter)},
		{"return_after", span(minReturnAfter, maxReturnAfter)},
		{"safe_mode_max", span(minSafeModeMax, maxSafeModeMax)},
		{"bake", span(minBake, maxBake)},
	} {
		if !strings.Contains(string(text), "| `"+c.key+"` is "+c.bound) {
			t.Errorf("the reference does not say that %s takes %s", c.key, c.bound)
		}
	}
	for _, s := range knownServices {
		if d := duration.Text(seconds(s.drain).AsDuration()); s.drain != otherDrain && !strings.Contains(string(text), "`"+s.name+"` "+d) {
			t.Errorf("the reference does not say that %s drains for %s", s.name, d)
		}
	}
}
