package postfix

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"roster/agent/daemon/command"
	"roster/agent/mailserver/postfix/postconf"
	"roster/agent/watch/queue/mailflow"
	"roster/internal/thishost"
)

// deliverySampler implements queue.Sampler. It sees from whom Postfix accepts mail, and on which ways it
// delivers. Postfix has no counters, and a message usually leaves within milliseconds. So the sampler keeps some
// new queue files open, and later lets postcat print their envelopes. It takes no lock on them, and must not know
// their format. It is not safe for concurrent use.
type deliverySampler struct {
	Runner command.Runner
	Conf   *postconf.Reader
	// Intake gets the messages of clients.
	Intake *intake

	arrivals *arrivals
	// unfinished has the files that were still in the queue at the last sample.
	unfinished []queueFile
	// waited is when a new message was last seen waiting.
	waited time.Time
}

// waysMatterFor is how long a message that waits counts as new.
const waysMatterFor = 10 * time.Minute

// Sample implements queue.Sampler. It starts one process if messages have arrived, and otherwise none.
func (s *deliverySampler) Sample(ctx context.Context) (d mailflow.Deliveries, err error) {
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
	s.Intake.watched()
	due := s.unfinished
	s.unfinished = nil
	for _, f := range s.arrivals.take() {
		if f.hasLeft() {
			due = append(due, f)
		} else {
			s.unfinished, s.waited = append(s.unfinished, f), time.Now()
		}
	}
	defer closeAll(due)
	all, err := s.read(ctx, due)
	services, _ := s.Conf.Services(ctx) // without them, mail from a filter before the queue is not counted
	here := site{main: settings, services: services, own: thishost.Addresses()}
	s.Intake.add(all, sitePolicy(settings, services, here.own))

	// The lookup of a way may ask a database. So there is none while all mail leaves at once.
	routes := unknownRoutes
	if time.Since(s.waited) < waysMatterFor && len(services) > 0 {
		ctx, cancel := context.WithTimeout(ctx, waysWithin)
		defer cancel()
		routes = func(e queuedEnvelope, recipients []string) []mailflow.Route { return here.routes(ctx, e, recipients) }
	}
	d = deliveriesOf(all, routes)
	d.Pause = longestRateDelay(settings)
	return d, err
}

// deliveriesOf returns what some envelopes show. routes returns the routes to some recipients of one.
func deliveriesOf(all []queuedEnvelope, routes func(queuedEnvelope, []string) []mailflow.Route) mailflow.Deliveries {
	d := mailflow.Deliveries{Newest: map[mailflow.Route]time.Time{}, Waiting: map[string][]mailflow.Route{}}
	for _, e := range all {
		for _, route := range routes(e, e.done) {
			if e.arrival.After(d.Newest[route]) {
				d.Newest[route] = e.arrival
			}
		}
		for _, route := range routes(e, e.waiting) {
			// A host that only receives mail sends nothing out but bounces, and the senders of spam are mostly dead.
			if isBounce := e.sender == ""; !isBounce || route.Way.Kind != mailflow.Outside {
				d.Waiting[e.id] = append(d.Waiting[e.id], route)
			}
		}
	}
	return d
}

// watch begins to watch a queue, and does so again if its folder was replaced.
func (s *deliverySampler) watch(folder string) (err error) {
	if s.arrivals != nil && s.arrivals.watches(folder) {
		return nil
	}
	s.StopSampling()
	s.arrivals, err = watchArrivals(folder)
	return err
}

// StopSampling implements queue.Sampler.
func (s *deliverySampler) StopSampling() {
	if s.arrivals != nil {
		s.arrivals.close()
	}
	closeAll(s.unfinished)
	s.arrivals, s.unfinished = nil, nil
}

// read returns the envelopes of those files that Postfix has accepted.
func (s *deliverySampler) read(ctx context.Context, files []queueFile) ([]queuedEnvelope, error) {
	const firstDescriptor = 3
	argv, whole := []string{"postcat", "-c", s.Conf.Folder(), "-e"}, map[string]queueFile{}
	for i, f := range files {
		if f.isWhole() {
			path := fmt.Sprint("/dev/fd/", firstDescriptor+i)
			argv, whole[path] = append(argv, path), f
		}
	}
	if len(whole) == 0 {
		return nil, nil
	}
	var output strings.Builder
	_, err := s.Runner.OutputOf(ctx, argv, func(cmd *exec.Cmd) {
		cmd.Stdout = &output
		for _, f := range files {
			cmd.ExtraFiles = append(cmd.ExtraFiles, f.File)
		}
	})
	return parseEnvelopes(output.String(), whole), err
}

func longestRateDelay(settings postconf.Values) (longest time.Duration) {
	for name := range settings {
		if strings.HasSuffix(name, "_rate_delay") {
			longest = max(longest, settings.Duration(name))
		}
	}
	return longest
}
