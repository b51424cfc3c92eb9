package leader

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// host is a mail host and its agent.
type host struct {
	id string
	// dead means that the host is off. cut means that it still serves, but no member
	// hears it.
	dead, cut bool
	// generation and held are the set that the agent has on disk.
	generation uint64
	held       []*v1.Assignment
	services   map[string]*service
	// Services that never become ready here.
	broken map[string]bool
	// unknownHealth is true if its check is refused, or has never passed.
	unknownHealth bool
	// extra is added to its report on imap, also while that is stopped. It may be nil.
	extra *v1.ServiceReport
	// idle are its reports on services that it does not run.
	idle []*v1.ServiceReport
	// members run on the host. stopsDaemons is the flag of the set. queued messages wait on it.
	members      []string
	stopsDaemons bool
	queued       uint32
	daemons      []*v1.DaemonReport
}

type service struct {
	state v1.ServiceState
	since time.Time
}

// act starts and stops services as the stored set says.
func (h *host) act() {
	now := time.Now()
	wanted := map[string]v1.Wanted{}
	for _, a := range h.held {
		wanted[a.GetService()] = a.GetWanted()
	}
	for name := range h.services {
		if wanted[name] == v1.Wanted_WANTED_UNSPECIFIED {
			delete(h.services, name)
		}
	}
	for name, want := range wanted {
		s := h.services[name]
		if s == nil {
			s = &service{state: v1.ServiceState_SERVICE_STATE_STOPPED}
			h.services[name] = s
		}
		become := func(state v1.ServiceState) {
			if s.state != state {
				s.state, s.since = state, now
			}
		}
		switch {
		case want == v1.Wanted_WANTED_DRAINING && s.state == v1.ServiceState_SERVICE_STATE_DRAINING:
			if now.Sub(s.since) >= drainsIn {
				become(v1.ServiceState_SERVICE_STATE_DRAINED)
			}
		case want == v1.Wanted_WANTED_DRAINING && s.state != v1.ServiceState_SERVICE_STATE_DRAINED:
			become(v1.ServiceState_SERVICE_STATE_DRAINING)
		case want == v1.Wanted_WANTED_DRAINING:
		case s.state == v1.ServiceState_SERVICE_STATE_STARTING:
			if now.Sub(s.since) >= startsIn && !h.broken[name] {
				become(v1.ServiceState_SERVICE_STATE_SERVING)
			}
		case h.broken[name]:
			become(v1.ServiceState_SERVICE_STATE_FAILING)
		case s.state == v1.ServiceState_SERVICE_STATE_DRAINING, s.state == v1.ServiceState_SERVICE_STATE_DRAINED:
			become(v1.ServiceState_SERVICE_STATE_SERVING)
		case s.state != v1.ServiceState_SERVICE_STATE_SERVING:
			become(v1.ServiceState_SERVICE_STATE_STARTING)
		}
	}
}

func (h *host) reports() (reports []*v1.ServiceReport) {
	for name, s := range h.services {
		r := &v1.ServiceReport{Service: name, State: s.state, ChangeTime: timestamppb.New(s.since)}
		if h.unknownHealth && s.state == v1.ServiceState_SERVICE_STATE_SERVING {
			r.Notices = []*v1.Notice{{Unknown: v1.Observed_OBSERVED_HEALTH, Text: "the login is refused"}}
		}
		reports = append(reports, r)
	}
	if len(reports) == 0 && h.queued > 0 {
		reports = append(reports, &v1.ServiceReport{Service: "imap", State: v1.ServiceState_SERVICE_STATE_DRAINING, QueuedMessages: &h.queued})
	} else if len(reports) == 0 && h.stopsDaemons {
		reports = append(reports, &v1.ServiceReport{Service: "imap", State: v1.ServiceState_SERVICE_STATE_STOPPED, DaemonStopped: true})
	}
	if h.extra != nil {
		if len(reports) == 0 {
			reports = append(reports, &v1.ServiceReport{Service: "imap", State: v1.ServiceState_SERVICE_STATE_STOPPED})
		}
		proto.Merge(slice.Find(reports, (*v1.ServiceReport).GetService, "imap"), h.extra)
	}
	reports = append(reports, h.idle...)
	slices.SortFunc(reports, func(a, b *v1.ServiceReport) int { return cmp.Compare(a.GetService(), b.GetService()) })
	return reports
}
