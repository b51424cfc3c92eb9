package virtual

import (
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/integration/virtual/internal/story"
	"roster/internal/node"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// drainsWithin is how long the operator waits until a drained node is empty.
const drainsWithin = time.Minute

func (w *world) nodes() v1.NodeServiceClient { return v1.NewNodeServiceClient(w.api) }

// drainNode drains a node. A deadline of 0 means none.
func (w *world) drainNode(h *host, deadline time.Duration) bool {
	request := &v1.DrainNodeRequest{RequestId: w.api.RequestID(), Id: h.ID, Reason: "kernel"}
	if deadline > 0 {
		request.Timeout = durationpb.New(deadline)
	}
	w.locked(func() {
		h.ordered.drain.give()
		h.ordered.limit(deadline)
	})
	return give(w, patience, w.nodes().DrainNode, request)
}

// undrain undrains a node, unless a command runs there.
func (w *world) undrain(h *host) {
	var works bool
	w.locked(func() { works, _ = w.crew.worksOn(h.ID) })
	sent := time.Now()
	if !works && give(w, patience, w.nodes().UndrainNode, &v1.UndrainNodeRequest{RequestId: w.api.RequestID(), Id: h.ID}) {
		w.locked(func() { h.ordered.drain.ended = sent })
	}
}

func (w *world) drain(s story.Step, h *host) {
	if w.drainNode(h, s.Options.Duration("deadline")) {
		w.lasts(s)
		w.undrain(h)
	}
}

// empty drains a node, and reports whether Roster then says that its host may stop.
func (w *world) empty(h *host) bool {
	return w.drainNode(h, 0) && w.await(w.ctx, drainsWithin, func() bool {
		n := w.state().Node(h.ID)
		if n == nil || !node.Drained(n) || n.GetState() != v1.NodeState_NODE_STATE_UP {
			return false
		}
		h.giveAway("host-called-empty")
		h.mustOwnNoUsers()
		return true
	})
}

// giveAway notes that Roster allows a stop of the host.
func (h *host) giveAway(how string) {
	for _, d := range h.daemons {
		d.strand(how)
	}
}

// powerOff switches a host off while do runs. That is not a fault.
func (w *world) powerOff(h *host, do func()) {
	w.during(do, func(n int) {
		w.log.say("host", "%s is %s", h.ID, map[int]string{1: "powered off", -1: "powered on"}[n])
		h.faults[poweredOff] += n
	})
}

// shutDown ends the agent as systemd does, and then powers the host off.
func (w *world) shutDown(s story.Step, h *host) {
	var endAgent func()
	w.locked(func() { endAgent = h.endAgent })
	w.during(func() {
		endAgent()
		w.fault(s, poweredOff)
	}, func(n int) {
		h.disturb(0)
		h.faults[shutsDown] += n
	})
}

func (w *world) switchOff(s story.Step, h *host) {
	defer w.log.inEffect(s.Verb)()
	if w.empty(h) {
		w.powerOff(h, func() { time.Sleep(s.For()) })
	}
	w.undrain(h)
}

func (w *world) cordon(s story.Step, h *host) {
	w.locked(h.ordered.cordon.give)
	if give(w, patience, w.nodes().CordonNode, &v1.CordonNodeRequest{RequestId: w.api.RequestID(), Id: h.ID, Reason: "disk"}) {
		w.lasts(s)
		w.uncordon(h)
	}
}

func (w *world) uncordon(h *host) {
	sent := time.Now()
	if give(w, patience, w.nodes().UncordonNode, &v1.UncordonNodeRequest{RequestId: w.api.RequestID(), Id: h.ID}) {
		w.locked(func() { h.ordered.cordon.ended = sent })
	}
}

func (w *world) retry(h *host) {
	give(w, patience, w.nodes().RetryNode, &v1.RetryNodeRequest{RequestId: w.api.RequestID(), Id: h.ID})
}

// remove removes or replaces a node. After the step, a new host has its id.
func (w *world) remove(s story.Step, h *host) {
	defer w.log.inEffect(s.Verb)()
	if s.How() == "while-up" {
		w.removeWhileUp(s, h)
		return
	}
	replace := s.How() == "replace"
	force := replace || s.How() == "force"
	if !force && !w.empty(h) {
		w.undrain(h)
		return
	}
	w.locked(h.giveUp)
	w.powerOff(h, func() {
		if force {
			h.disturb(0)
		} else {
			w.await(w.ctx, 2*story.DownAfter, func() bool { return w.state().Node(h.ID).GetState() == v1.NodeState_NODE_STATE_DOWN })
		}
		removed := !replace && w.removeNode(h, force)
		time.Sleep(s.For())
		if replace {
			removed = give(w, insist, w.nodes().ReplaceNode, &v1.ReplaceNodeRequest{RequestId: w.api.RequestID(), Id: h.ID, Force: true})
		}
		if removed {
			w.locked(func() { w.crew.endWork(h.ID); h.wipe(force); h.old.replaced = time.Now() })
		} else {
			w.locked(func() { h.old = oldMachine{} })
		}
	})
}

// removeWhileUp drains a node, and asks for its removal until the members agree. So only their own rule protects
// its mail and its users. The host is then switched off.
func (w *world) removeWhileUp(s story.Step, h *host) {
	if !w.drainNode(h, 0) {
		return
	}
	w.locked(func() { h.ordered.removal = true })
	for began := time.Now(); time.Since(began) < 2*drainsWithin && pause.For(w.ctx, statusEvery); {
		if !give(w, patience, w.nodes().RemoveNode, &v1.RemoveNodeRequest{RequestId: w.api.RequestID(), Id: h.ID, Drained: true}) {
			continue
		}
		w.locked(func() {
			h.giveAway("host-called-empty")
			h.mustOwnNoUsers()
			h.giveUp()
		})
		w.powerOff(h, func() {
			time.Sleep(s.For())
			w.locked(func() { h.wipe(false); h.old.replaced = time.Now() })
		})
		return
	}
	w.undrain(h)
}

func (w *world) removeNode(h *host, force bool) bool {
	w.locked(func() { h.ordered.removal = true })
	return give(w, insist, w.nodes().RemoveNode, &v1.RemoveNodeRequest{RequestId: w.api.RequestID(), Id: h.ID, Force: force})
}

// join starts the agent of a new host. A host that only observes is switched off after the step.
func (w *world) join(s story.Step, h *host) {
	how := s.How()
	if w.story.Cluster.Schema != 0 { // an older schema cannot keep clients from an observer
		how = "ready"
	}
	w.change(func() {
		h.joined, h.observes = true, how != "ready"
		switch how {
		case "half-built":
			h.faults[storeLost]++
		case "other-store":
			h.Store = "old"
		}
	})
	if w.lasts(s); how == "ready" {
		return
	}
	w.change(func() {
		h.disturb(0)
		h.faults[killed]++
		h.joined = false
	})
	w.removeNode(h, true)
	w.locked(func() { h.wipe(true) })
}
