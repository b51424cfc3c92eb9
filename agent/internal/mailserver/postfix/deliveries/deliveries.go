// Package deliveries sees to which domains a Postfix delivers. Postfix has no counters, and a message
// usually leaves within milliseconds. So the package keeps some new queue files open, and later lets
// postcat say which of their recipients are done.
//
// It only reads, takes no lock, and must not know the format of a queue file. Begin reading at Sampler.Sample.
package deliveries

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"roster/agent/daemon/command"
	"roster/agent/internal/mailserver/postfix/postconf"
	"roster/agent/internal/watch/queue"
	"roster/agent/internal/watch/queue/mailflow"
)

// Sampler implements queue.Sampler. It is not safe for concurrent use.
type Sampler struct {
	Runner command.Runner
	Conf   *postconf.Reader

	arrivals *arrivals
	// unfinished has the files that were still in the queue at the last sample.
	unfinished []queueFile
}

// Sample implements queue.Sampler. It starts one process if messages have arrived, and otherwise none.
func (s *Sampler) Sample(ctx context.Context) (d mailflow.Deliveries, err error) {
	settings, err := s.Conf.Main(ctx)
	if err != nil {
		return d, err
	}
	if slices.Contains(settings.List("hash_queue_names"), "incoming") {
		return d, errors.New("hash_queue_names includes incoming")
	}
	if err := s.watch(settings["queue_directory"]); err != nil {
		return d, fmt.Errorf("watching the queue: %w", err)
	}
	due := s.unfinished
	s.unfinished = nil
	for _, f := range s.arrivals.take() {
		if f.hasLeft() {
			due = append(due, f)
		} else {
			s.unfinished = append(s.unfinished, f)
		}
	}
	defer closeAll(due)
	d.Pause = longestRateDelay(settings)
	d.Newest, err = s.read(ctx, due)
	return d, err
}

// watch begins to watch a queue, and does so again if its folder was replaced.
func (s *Sampler) watch(folder string) (err error) {
	if s.arrivals != nil && s.arrivals.watches(folder) {
		return nil
	}
	s.StopSampling()
	s.arrivals, err = watchArrivals(folder)
	return err
}

// StopSampling implements queue.Sampler.
func (s *Sampler) StopSampling() {
	if s.arrivals != nil {
		s.arrivals.close()
	}
	closeAll(s.unfinished)
	s.arrivals, s.unfinished = nil, nil
}

// read returns, by domain, the newest arrival among the files with a recipient that is done.
func (s *Sampler) read(ctx context.Context, files []queueFile) (map[string]time.Time, error) {
	const firstDescriptor = 3
	argv, arrivals := []string{"postcat", "-c", s.Conf.Folder(), "-e"}, map[string]time.Time{}
	for i, f := range files {
		if f.isWhole() {
			path := fmt.Sprint("/dev/fd/", firstDescriptor+i)
			argv, arrivals[path] = append(argv, path), f.arrival
		}
	}
	if len(arrivals) == 0 {
		return arrivals, nil
	}
	var output strings.Builder
	_, err := s.Runner.OutputOf(ctx, argv, func(cmd *exec.Cmd) {
		cmd.Stdout = &output
		for _, f := range files {
			cmd.ExtraFiles = append(cmd.ExtraFiles, f.File)
		}
	})
	return doneDomains(output.String(), arrivals), err
}

// doneDomains reads the output of `postcat -e`. A content filter gives its message back, so that one has not left.
func doneDomains(text string, arrivals map[string]time.Time) map[string]time.Time {
	newest := map[string]time.Time{}
	var done []string
	filtered := false
	for line := range strings.SplitSeq(text, "\n") {
		switch name, value, _ := strings.Cut(line, ": "); name {
		case "done_recipient":
			done = append(done, queue.Domain(value))
		case "content_filter":
			filtered = true
		}
		path, ends := strings.CutPrefix(line, "*** MESSAGE FILE END ")
		if !ends {
			continue
		}
		arrival := arrivals[strings.TrimSuffix(path, " ***")]
		for _, domain := range done {
			if !filtered && arrival.After(newest[domain]) {
				newest[domain] = arrival
			}
		}
		done, filtered = nil, false
	}
	return newest
}

func longestRateDelay(settings postconf.Values) (longest time.Duration) {
	for name := range settings {
		if strings.HasSuffix(name, "_rate_delay") {
			longest = max(longest, settings.Duration(name))
		}
	}
	return longest
}
