package topology

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// suggestions match the values in a fix.
var suggestions = []*regexp.Regexp{
	regexp.MustCompile(`^(?:write|did you mean|write it in quotes:) ("[^"]*"|\[.*\]|[^ ,?:\x60]+)(?:$|\?|, without|: | at most)`),
	regexp.MustCompile(`^write (\S+) for \w+, or (\S+) for `),
	regexp.MustCompile(`from (-?\d\S*) to (\d[^ ,;]*)`),
	regexp.MustCompile(`\bas ([\w.%-]*[\d.][\w.%-]*)(?: or ([^ ,]+))?(?:$|,)`),
	regexp.MustCompile("`(?:target|max): (\\d+)`"),
}

func suggested(fix string) (values []string) {
	for _, pattern := range suggestions {
		if match := pattern.FindStringSubmatch(fix); match != nil {
			for _, value := range match[1:] {
				if value != "" {
					values = append(values, value)
				}
			}
		}
	}
	return values
}

// filesWithAHole returns a small topology for each key, with %s as the value.
func filesWithAHole() (files []string) {
	const pool = "name: t\npools:\n- name: a\n  services: [imap]\n"
	const whole = pool + "  all: true\n"
	for before, keys := range map[string]string{
		whole:                               "cluster",
		pool + "  ":                         "count weight all",
		whole + "  ":                        "min priority stand_in users shared nodes exclude spread",
		whole + "  where:\n    ":            "region disk",
		whole + "- count: 1\n  name: b\n  ": "services",
		whole + "- count: 1\n  services: [jmap]\n  ":                        "name",
		pool + "  scale:\n    metric: cpu\n    max: 3\n    ":                "target",
		pool + "  scale:\n    metric: sessions\n    max: 3\n    ":           "target",
		pool + "  scale:\n    target: 9\n    max: 3\n    ":                  "metric",
		pool + "  scale:\n    metric: cpu\n    target: 9\n    min: 8\n    ": "max",
		pool + "  scale:\n    metric: cpu\n    target: 9\n    max: 3\n    ": "min shrink_after",
		whole + "services:\n- name: imap\n  ":                               "floor drain_timeout drain_idle",
		whole + "services:\n- name: imap\n  drain_idle: 30s\n  ":            "rebalance_sessions",
		whole + "services:\n- name: imap\n  floors:\n  - per: zone\n    ":   "min",
		whole + "policy:\n  ":                                     "max_moving down_after replace_after return_after drain_delay safe_mode_above safe_mode_max repair rebalance",
		whole + "policy:\n  rollout:\n    ":                       "canary bake on_fail",
		whole + "survives:\n  ":                                   "nodes zones regions members",
		whole + "dns:\n  ":                                        "zone",
		whole + "dns:\n  zone: c.example.org\n  ":                 "ttl name_servers services",
		whole + "dns:\n  zone: c.example.org\n  balancers:\n    ": "eu",
	} {
		for key := range strings.FieldsSeq(keys) {
			files = append(files, before+key+": %s\n")
		}
	}
	return files
}

var typed = strings.Split(`0|-1|1|2|300|86400|99999999999|0.0|0.5|2.0|2.000|2,000|1,5|1e3|010|"0"|"5"|2k|0%|60%|60 %|150%|0.5%|`+
	`0s|1s|500ms|1500ms|0.5s|1.5s|1.5h|5 M|5min|1d|30d|999h|-5s|yes|no|"true"|Off|"NO"|null|many|Auto|aproove|CPU|session|`+
	`Mail|1Mail|Mail-|Mаil|IMAP|imap|imap, jmap|imap jmap|“imap”|“Imap”|" a"|" "|node-[1-4]|a.example.org|192.0.2.1:25|::1`, "|")

func TestEveryValueThatAFixSuggestsIsAccepted(t *testing.T) {
	tried := 0
	for _, file := range filesWithAHole() {
		for _, value := range typed {
			_, err := Parse("t.yaml", fmt.Appendf(nil, file, value))
			fault, refused := errors.AsType[*Error](err)
			if !refused {
				continue
			}
			for _, better := range suggested(fault.Fix) {
				tried++
				_, err := Parse("t.yaml", fmt.Appendf(nil, file, better))
				// A valid value can still show that another key is wrong.
				if next, refused := errors.AsType[*Error](err); refused && next.Line == fault.Line {
					words := strings.Fields(file)
					t.Errorf("%s %s has the fix %q, but %s is refused:\n%v", words[len(words)-2], value, fault.Fix, better, err)
				}
			}
		}
	}
	if tried < 1000 {
		t.Errorf("only %d suggestions were found", tried)
	}
}

func TestEachStoredTargetCanBeWrittenAndReadAgain(t *testing.T) {
	for _, target := range []string{"2", "2.0", "2.5", "2.125", "2.500", "2.000", "100.250", "0.500", "2000.000"} {
		stored, err := Parse("t.yaml", []byte("name: t\npools: [{name: a, services: [imap], scale: {metric: queue, max: 3, target: "+target+"}}]"))
		if err == nil {
			_, err = Parse("t.yaml", Format(stored))
		}
		if err != nil {
			t.Error(err)
		}
	}
}
