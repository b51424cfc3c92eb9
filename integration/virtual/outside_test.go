package virtual

import (
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/client"
	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/internal/render"
	"roster/internal/render/statsocket"
	"roster/internal/verify"
	"roster/internal/verify/plan"
	v1 "roster/proto/roster/v1"
)

// The faults that only a verifier or a balancer sees.
const (
	failsUnseen  fault = "users fail, and no check does"
	workBreaks   fault = "the next command causes an unseen fault"
	bansBalancer fault = "bans the second balancer"
)

const (
	verifierName     = "office"
	verifierInterval = 15 * time.Second
	// verifierUser is the only account of the verifier. It is one of mailUsers.
	verifierUser = "u0@d0.test"
	// verifiersNeighbour has a hash of the same group, by name and by domain.
	verifiersNeighbour = "n526@d0.test"
)

func (w *world) isVerifier(user string) bool { return w.story.Cluster.Outside && user == verifierUser }

// watchFromOutside starts a verifier, and a second HAProxy with a renderer that reports.
func (w *world) watchFromOutside() {
	api := w.client(w.outside)
	w.running.Go(func() { w.reportBalancer(api) })
	w.startVerifier()
}

func limitCall(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, 10*time.Second)
}

// reportBalancer does what `roster endpoint render --watch --name` does.
func (w *world) reportBalancer(api *client.Client) {
	var latest render.File
	var unusable render.Unusable
	w.every(tick, func() {
		w.locked(func() { unusable.Observe(latest, w.serversOf(latest), time.Now()) })
	})
	options := render.Options{Ports: w.balancerPorts(), Socket: render.DefaultSocket, AllowOneAddress: true, AllowPlainPasswords: true}
	r := render.Renderer{Format: render.Named(string(judge.HAProxy)), Options: options, Limit: limitCall}
	var isCurrent bool
	// lb-1 stands for the HAProxy that clients use. Only its ports are reported.
	for _, name := range []string{"lb-1", "lb-2"} {
		reporter, ports := render.Reporter{Name: name}, new(render.Ports)
		w.every(time.Second, func() {
			var seen render.Seen
			var isDue bool
			w.locked(func() {
				seen.File = latest
				look := func(string, uint32) render.Listening {
					return render.Listening{Listens: name == "lb-1" || w.stoppedBalancers == 0}
				}
				seen.Ports, isDue = ports.Observe(latest, look, time.Now())
				isDue = isDue && isCurrent
			})
			if name == "lb-2" {
				seen.Unusable = unusable.Servers(seen.File)
			}
			if isDue {
				ctx, cancel := limitCall(w.ctx)
				defer cancel()
				_ = reporter.Report(ctx, api, seen) // the next look repeats it
			}
		})
	}
	r.Watch(w.ctx, api, func(file render.File, err error) {
		w.locked(func() {
			if isCurrent = err == nil; isCurrent {
				latest = file
			}
		})
	})
}

// stopBalancer stops the second HAProxy for the time of a step.
func (w *world) stopBalancer(s story.Step) {
	w.during(func() { w.lasts(s) }, func(n int) { w.stoppedBalancers += n })
}

// serversOf returns what HAProxy knows of the servers in a file. The world is locked.
func (w *world) serversOf(file render.File) (all []statsocket.Server) {
	for _, servers := range parseServers(string(file.Text)) {
		for _, s := range servers {
			seen := statsocket.Server{Backend: s.backend, Name: s.node}
			if w.host(s.node).has(bansBalancer) || w.weightInFile(s, w.serviceOf(s.backend)) == 0 {
				seen.Fault = "Layer4 connection problem"
			}
			all = append(all, seen)
		}
	}
	return all
}

func (w *world) serviceOf(backend string) string {
	services := w.story.Cluster.Services
	return services[slices.IndexFunc(services, func(service string) bool { return strings.HasPrefix(backend, service) })]
}

func (w *world) failUnseen(s story.Step) {
	if s.How() == "now" {
		w.fault(s, failsUnseen)
		return
	}
	w.hiddenFault(s, workBreaks)
}

func (h *host) brokenByWork() bool { return h.has(workBreaks) && h.workedWhileItBreaks }

func (w *world) startVerifier() {
	ctx, stop := context.WithCancel(w.ctx)
	w.locked(func() { w.stopVerifier = stop })
	api := w.client(w.outside)
	watch := &verify.Watch{Name: verifierName, Interval: verifierInterval, Round: w.verifyRound}
	w.running.Go(func() { watch.RunFor(ctx, api, math.MaxInt64) })
}

// pauseVerifier stops the verifier for the time of a step. The operator may forget it halfway.
func (w *world) pauseVerifier(s story.Step) {
	defer w.exclusive(s.Verb)()
	defer w.log.inEffect(s.Verb)()
	w.locked(func() {
		w.stopVerifier()
		w.stopVerifier = nil
	})
	time.Sleep(s.For() / 2)
	if s.How() == "forget" {
		give(w, patience, v1.NewVerifyServiceClient(w.api).ForgetVerifier, &v1.ForgetVerifierRequest{RequestId: w.api.RequestID(), Name: verifierName})
	}
	time.Sleep(s.For() / 2)
	w.startVerifier()
}

// verifyRound does a user's work through each node that gets clients.
func (w *world) verifyRound(ctx context.Context, members grpc.ClientConnInterface) (*v1.VerifyRound, error) {
	ctx, cancel := limitCall(ctx)
	defer cancel()
	answer, err := v1.NewBackendServiceClient(members).GetBackends(ctx, &v1.GetBackendsRequest{})
	if err != nil {
		return nil, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	round := &v1.VerifyRound{StartTime: timestamppb.Now()}
	for _, b := range answer.GetTraffic().GetBackends() {
		for _, s := range b.GetServers() {
			if !plan.IsTested(s) {
				continue
			}
			result := w.host(s.GetNode()).daemon(b.GetService()).verify()
			if result.GetOutcome() == v1.VerifyOutcome_VERIFY_OUTCOME_PASSED {
				round.DeliveryDuration = durationpb.New(time.Millisecond)
			}
			round.Results = append(round.Results, result)
		}
	}
	return round, nil
}

func (h *host) failsUnseen() bool { return h.has(failsUnseen) || h.brokenByWork() }

func (d *mailDaemon) verify() *v1.VerifyResult {
	r := &v1.VerifyResult{Node: d.h.ID, Service: d.service, User: verifierUser, Outcome: v1.VerifyOutcome_VERIFY_OUTCOME_FAILED}
	switch state := d.state(); {
	case state != judge.Works && state != judge.Sick:
		r.Outcome, r.Step = v1.VerifyOutcome_VERIFY_OUTCOME_NOT_TRIED, v1.VerifyStep_VERIFY_STEP_CONNECT
		r.Obstacle = v1.VerifyObstacle_VERIFY_OBSTACLE_UNREACHABLE
	case d.isDovecot() && state == judge.Works:
		d.verifyAtOwner(r)
	case d.h.failsUnseen() && story.Queues(d.service):
		r.Step = v1.VerifyStep_VERIFY_STEP_ARRIVE
	case d.h.failsUnseen() || state == judge.Sick:
		r.Step = v1.VerifyStep_VERIFY_STEP_LOGIN
	default:
		r.Outcome = v1.VerifyOutcome_VERIFY_OUTCOME_PASSED
	}
	return r
}

// verifyAtOwner completes the result of a Dovecot that may pass the session on. An unseen fault then harms
// only the sessions that end on its host.
func (d *mailDaemon) verifyAtOwner(r *v1.VerifyResult) {
	login, route := d.login(verifierUser)
	switch owner := d.h.w.host(route[len(route)-1]); {
	case login == judge.LoginWaits:
		r.Outcome, r.Step = v1.VerifyOutcome_VERIFY_OUTCOME_NOT_TRIED, v1.VerifyStep_VERIFY_STEP_LOGIN
		r.Obstacle = v1.VerifyObstacle_VERIFY_OBSTACLE_NODE_LEFT
	case login != judge.LoginWorks || owner.failsUnseen():
		r.Step = v1.VerifyStep_VERIFY_STEP_LOGIN
	default:
		r.Outcome = v1.VerifyOutcome_VERIFY_OUTCOME_PASSED
	}
}
