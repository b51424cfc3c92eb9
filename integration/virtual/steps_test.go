package virtual

import (
	"sync"
	"time"

	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
)

// steps has what each verb does. A step returns when it is over, and has undone what it began.
var steps = map[story.Verb]func(*world, story.Step){
	story.KillMember:   onMembers(func(m *member, _ story.Step, n int) { m.killed += n }),
	story.CutMember:    onMembers(func(m *member, s story.Step, n int) { m.cut[s.How()] += n }),
	story.JumpClock:    onMembers(func(m *member, s story.Step, n int) { m.clock += time.Duration(n) * s.Options.Duration("by") }),
	story.PowerOff:     onHosts(poweredOff),
	story.ShutDown:     eachHost((*world).shutDown),
	story.KillHost:     onHosts(killed),
	story.KillAgent:    onHosts(agentKilled),
	story.FreezeHost:   onHosts(frozen),
	story.CutHost:      (*world).cutHost,
	story.LoseStore:    onHosts(storeLost),
	story.HangStore:    onHosts(storeHung),
	story.FailSessions: onHosts(sessionsFail),
	story.FailCheck:    onHosts(wrongCheck),
	story.CutLink:      func(w *world, s story.Step) { w.fault(s, cutFrom(s.Options["member"])) },
	story.Hang:         func(w *world, s story.Step) { w.fault(s, hung(s.Options["service"])) },
	story.IgnoreStop:   func(w *world, s story.Step) { w.hiddenFault(s, ignoresStop(s.Options["service"])) },
	story.DeferMail:    func(w *world, s story.Step) { w.hiddenFault(s, mailFaults[s.How()]) },
	story.LoseResult:   func(w *world, s story.Step) { w.fault(s, noResult(s.How())) },
	story.Crash:        (*world).crash,
	story.BreakStarts:  (*world).breakStarts,
	story.FlapStore:    (*world).flapStore,
	story.Deafen:       (*world).deafen,
	story.OldAgent:     (*world).runOldAgents,
	story.Idle:         eachHost((*world).idle),
	story.Load:         (*world).raiseLoad,
	story.Claim:        (*world).claim,

	story.Sessions:   (*world).changeSessions,
	story.SlowLogins: func(w *world, s story.Step) { w.hiddenFault(s, slowLogins) },
	story.Miscount:   (*world).miscount,
	story.Wait:       (*world).lasts,

	story.HoldSecondary: (*world).holdSecondary,
	story.Expire:        (*world).expire,
	story.FailSender:    (*world).failSender,
	story.BreakGuard:    onHosts(unguarded),
	story.EditConfig:    (*world).editConfig,
	story.FailFence:     (*world).failFence,
	story.BreakFence:    func(w *world, s story.Step) { w.hiddenFault(s, fenceFault("exit")) },
	story.SlowFence:     func(w *world, s story.Step) { w.hiddenFault(s, fenceFault("slow")) },
	story.ConfirmOff:    eachHost((*world).confirmOff),

	story.FailUnseen:   (*world).failUnseen,
	story.BanBalancer:  onHosts(bansBalancer),
	story.StopBalancer: (*world).stopBalancer,
	story.StopVerifier: (*world).pauseVerifier,

	story.Drain:        eachHost((*world).drain),
	story.SwitchOff:    eachHost((*world).switchOff),
	story.Cordon:       eachHost((*world).cordon),
	story.Join:         eachHost((*world).join),
	story.Remove:       eachHost((*world).remove),
	story.MoveQueue:    eachHost((*world).moveQueue),
	story.Retry:        eachHost(func(w *world, _ story.Step, h *host) { w.retry(h) }),
	story.RestartAgent: (*world).restartAgents,
	story.Freeze:       (*world).freeze,
	story.Apply:        (*world).applyStep,
	story.Canary:       (*world).applyStep,
	story.Pause:        (*world).pause,
	story.Rollback:     (*world).rollback,
	story.Approve:      (*world).approve,
	story.Restore:      (*world).restore,
	story.MaxSchema:    (*world).limitSchema,

	story.Maintain: (*world).maintain,
	story.FailWork: (*world).failWork,
	story.Vanish:   (*world).vanish,
	story.Resume:   (*world).resume,
	story.Abort:    (*world).abort,
}

// play runs all steps at their times, and waits until they are over.
func (w *world) play() {
	w.locked(func() { w.playing = true })
	var running sync.WaitGroup
	for _, s := range w.story.Steps {
		running.Go(func() {
			time.Sleep(s.At)
			w.log.say("step", "%s", s)
			steps[s.Verb](w, s)
			if s.For() > 0 {
				w.log.say("step", "end of %s", story.Step{Verb: s.Verb, Targets: s.Targets})
			}
		})
	}
	running.Wait()
}

func eachHost(do func(*world, story.Step, *host)) func(*world, story.Step) {
	return func(w *world, s story.Step) {
		var running sync.WaitGroup
		for i, id := range s.Targets {
			running.Go(func() {
				time.Sleep(time.Duration(i) * 200 * time.Millisecond)
				do(w, s, w.host(id))
			})
		}
		running.Wait()
	}
}

// aftermath is how long a step that takes no time counts as in effect: the cluster reacts to it
// for about that long.
const aftermath = 5 * time.Second

// lasts keeps a step in effect for its time.
func (w *world) lasts(s story.Step) {
	defer w.log.inEffect(s.Verb)()
	time.Sleep(max(s.For(), aftermath))
}

// during makes a change, waits, and undoes the change. add gets 1 and then -1.
func (w *world) during(wait func(), add func(n int)) {
	w.change(func() { w.faults++; add(1) })
	wait()
	w.change(func() { w.faults--; add(-1) })
}

func onMembers(add func(m *member, s story.Step, n int)) func(*world, story.Step) {
	return func(w *world, s story.Step) {
		var chosen []*member
		w.locked(func() {
			for _, name := range s.Targets {
				chosen = append(chosen, w.member(name))
				if name == story.Leader {
					w.log.say("step", "the leader is %s", w.member(name).name)
				}
			}
		})
		w.during(func() { w.lasts(s) }, func(n int) {
			w.disturbMembers()
			for _, m := range chosen {
				add(m, s, n)
			}
		})
	}
}

// member returns a member by its name. Without a leader, the first member stands for it.
func (w *world) member(name string) *member {
	for _, m := range w.members {
		if m.name == name || name == story.Leader && m == w.learnt.leader {
			return m
		}
	}
	return w.members[0]
}

func onHosts(f fault) func(*world, story.Step) {
	return func(w *world, s story.Step) { w.fault(s, f) }
}

// fault gives the hosts of a step a fault for its time.
func (w *world) fault(s story.Step, f fault) {
	w.during(func() { w.lasts(s) }, func(n int) {
		w.disturb(s.Targets, 0)
		w.addFault(s.Targets, f, n)
	})
}

// cutHost cuts hosts off from the members. If only the answers are lost, the members still get heartbeats
// until the agent gives up its session. So the silence begins two heartbeats later.
func (w *world) cutHost(s story.Step) {
	if s.How() == story.In {
		w.locked(func() { w.disturb(s.Targets, judge.Excuses[judge.Heartbeats].Limit) })
	}
	w.fault(s, cutOff(s.How()))
}

// hiddenFault is like fault, for one that shows only when Roster acts.
func (w *world) hiddenFault(s story.Step, f fault) {
	w.during(func() { w.lasts(s) }, func(n int) { w.addFault(s.Targets, f, n) })
}

func (w *world) disturb(ids []string, unnoticed time.Duration) {
	for _, id := range ids {
		w.host(id).disturb(unnoticed)
	}
}

func (w *world) addFault(ids []string, f fault, n int) {
	for _, id := range ids {
		w.host(id).faults[f] += n
	}
}

// insist is how long the operator repeats an order that must succeed. No step lasts that long.
const insist = 5 * time.Minute

// exclusive lets one step with a verb run at a time.
func (w *world) exclusive(verb story.Verb) (done func()) {
	w.await(w.ctx, time.Hour, func() bool {
		free := !w.busy[verb]
		w.busy[verb] = true
		return free
	})
	return func() { w.locked(func() { w.busy[verb] = false }) }
}
