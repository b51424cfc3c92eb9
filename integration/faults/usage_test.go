package faults

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"roster/integration/rig/cluster"
)

// usage is how much memory, and how many files and goroutines, a process uses.
type usage struct{ megabytes, files, goroutines int }

// usage reads these numbers from the kernel and from the member's own metrics.
func (s *testbed) usage(m *cluster.Member) usage {
	s.t.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", m.PID()))
	if err != nil {
		s.t.Fatal(err)
	}
	files, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", m.PID()))
	if err != nil {
		s.t.Fatal(err)
	}
	client := &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{TLSClientConfig: s.tls, DisableKeepAlives: true}}
	var metrics []byte
	cluster.Until(s.t, time.Minute, "read the metrics of "+m.Name, func() error {
		response, err := client.Get("https://" + m.HTTPAddress + "/metrics")
		if err != nil {
			return err
		}
		defer func() { _ = response.Body.Close() }() // only read
		metrics, err = io.ReadAll(response.Body)
		return err
	})
	return usage{figure(s.t, status, `VmRSS:\s+(\d+)`) >> 10, len(files), figure(s.t, metrics, `(?m)^go_goroutines (\d+)`)}
}

func figure(t *testing.T, text []byte, pattern string) int {
	t.Helper()
	found := regexp.MustCompile(pattern).FindSubmatch(text)
	if found == nil {
		t.Fatalf("no %s in\n%s", pattern, text)
	}
	number, err := strconv.Atoi(string(found[1]))
	if err != nil {
		t.Fatal(err)
	}
	return number
}

// flat compares the last third of the runs with the first third. The bound is generous,
// since a leak grows with every run.
func flat(t *testing.T, used map[string][]usage) {
	t.Helper()
	for member, all := range used {
		t.Logf("%s used (MB, files, goroutines): %v", member, all)
		if len(all) < 6 {
			continue // too few to tell
		}
		for what, of := range map[string]func(usage) int{
			"megabytes":  func(u usage) int { return u.megabytes },
			"files":      func(u usage) int { return u.files },
			"goroutines": func(u usage) int { return u.goroutines },
		} {
			var figures []int
			for _, u := range all {
				figures = append(figures, of(u))
			}
			third := len(figures) / 3
			first, last := median(figures[:third]), median(figures[len(figures)-third:])
			if last > first+first/2+20 {
				t.Errorf("%s uses more and more %s: %v", member, what, figures)
			}
		}
	}
}

func median(figures []int) int {
	sorted := slices.Sorted(slices.Values(figures))
	return sorted[len(sorted)/2]
}
