package config

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"roster/proto/strictyaml"
)

func TestAWrongMetricIsRefusedWithItsLine(t *testing.T) {
	var nine []string
	for i := range 9 {
		nine = append(nine, fmt.Sprintf("{name: m%d, command: [date]}", i))
	}
	for metrics, faults := range map[string]int{
		"{name: logins, command: [date], store: db}": 0, strings.Join(nine[:8], ", "): 0, strings.Join(nine, ", "): 1,
		"{name: cpu, command: [date]}": 1, "{name: session, command: [date]}": 1, "{name: Log ins, command: [date]}": 1, "{command: [date]}": 1,
		"{name: logins}": 1, "{name: logins, command: [./count]}": 1, "{name: logins, command: [date], store: local}": 1, nine[0] + ", " + nine[0]: 1,
	} {
		src := strings.Replace(good, "    process:", "        metrics: ["+metrics+"]\n    process:", 1)
		_, err := parseConfig("agent.yaml", []byte(src), func(name string) (string, error) { return name, nil })
		var found strictyaml.Errors
		if errors.As(err, &found); len(found) != faults || faults > 0 && !strings.Contains(err.Error(), "agent.yaml:9:") {
			t.Errorf("%s: %v", metrics, err)
		}
	}
}
