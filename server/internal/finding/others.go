package finding

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/fsm/record"
	"roster/fsm/rollout"
	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// kind says how a sentence becomes a finding.
type kind struct {
	// effect is empty for a note.
	effect string
	// fix is the code of the sentence with its advice.
	fix string
	// command helps if there is no such sentence. NODE and POOL stand for those of the sentence.
	command string
	// with has the codes of the sentences that are its actions.
	with []string
}

const (
	agentCheck = "roster agent check"
	getNode    = "roster node get NODE"
	members    = "roster member list"
	explain    = "roster explain POOL"
	zone       = "roster endpoint list"
)

var kinds = map[string]kind{
	reasons.SeriesConflict: {effect: reasons.EffectMailAtRisk, command: getNode},
	reasons.UsersMixed:     {effect: reasons.EffectMailAtRisk, command: agentCheck},
	reasons.SenderFault:    {effect: reasons.EffectMailWaits, command: agentCheck},
	reasons.MailStalls:     {effect: reasons.EffectMailWaits},
	reasons.QueueGrows:     {effect: reasons.EffectMailWaits, command: "roster queue list"},

	reasons.UsersWithoutNode:    {effect: reasons.EffectUnserved, fix: reasons.FixUndrainNode, command: getNode},
	reasons.MailCertificate:     {effect: reasons.EffectMayFail, command: agentCheck, with: []string{reasons.GetsNoClients}},
	reasons.MailCertificateName: {effect: reasons.EffectMayFail, command: agentCheck},
	reasons.PeerUnreached:       {effect: reasons.EffectMayFail, command: agentCheck},
	reasons.OwnersUnknown:       {effect: reasons.EffectMayFail, command: "roster node list"},
	reasons.UserHostSilent:      {effect: reasons.EffectUnknown},
	reasons.OldUserHost:         {effect: reasons.EffectUnknown},
	reasons.PushMissing:         {effect: reasons.EffectMayFail, command: "roster node list"},
	reasons.RendererFailing:     {effect: reasons.EffectMayFail, command: "journalctl -u roster-render -n 20"},
	reasons.RendererSilent:      {effect: reasons.EffectMayFail},
	reasons.RendererLockedOut:   {effect: reasons.EffectMayFail},
	reasons.BalancerCannotUse:   {effect: reasons.EffectMayFail},
	reasons.VerifyFails:         {effect: reasons.EffectMayFail},
	reasons.VerifierFailing:     {effect: reasons.EffectNone},
	reasons.VerifierSilent:      {effect: reasons.EffectNone},
	reasons.DNSNoAddress:        {effect: reasons.EffectMayFail, command: zone},
	reasons.DNSNameTaken:        {effect: reasons.EffectMayFail, command: zone},
	reasons.DNSSecondaryBehind:  {effect: reasons.EffectMayFail},
	reasons.DNSSecondaryAhead:   {effect: reasons.EffectMayFail},
	reasons.DNSSecondaryUnknown: {effect: reasons.EffectMayFail},
	reasons.AgentWarns:          {effect: reasons.EffectMayFail, command: agentCheck},
	reasons.ObservationUnknown:  {effect: reasons.EffectMayFail, command: agentCheck},
	reasons.ServiceHasGrade:     {effect: reasons.EffectMayFail, command: getNode},
	reasons.NodeSuspect:         {effect: reasons.EffectUnknown, command: "roster status --watch"},
	reasons.NodeUnconfirmed:     {effect: reasons.EffectUnknown, command: getNode},
	reasons.SafeModeOn:          {effect: reasons.EffectUnknown, command: "roster safe-mode status", with: []string{reasons.SafeModeLimits, reasons.SafeModeEnds}},

	reasons.PoolAtMax:      {effect: reasons.EffectMayBeSlow, command: explain},
	reasons.PoolLacksNodes: {effect: reasons.EffectMayBeSlow, command: explain},
	reasons.PoolWaits:      {effect: reasons.EffectMayBeSlow, fix: reasons.FixDecidePlan, command: explain},
	reasons.PoolOverloaded: {effect: reasons.EffectMayBeSlow, command: explain},

	reasons.MemberSilent:                 {effect: reasons.EffectNone, command: members},
	reasons.MemberUnreached:              {effect: reasons.EffectNone, command: members, with: []string{reasons.LeaderUnreached}},
	reasons.MemberBehind:                 {effect: reasons.EffectNone, command: members, with: []string{reasons.QuorumAtRisk}},
	reasons.MemberTwice:                  {effect: reasons.EffectNone},
	reasons.MemberLostEntries:            {effect: reasons.EffectNone, command: members},
	reasons.MemberRestoredBeside:         {effect: reasons.EffectNone},
	reasons.MemberOfOldEpoch:             {effect: reasons.EffectNone},
	reasons.EventCode("member.diverged"): {effect: reasons.EffectNone, command: "systemctl stop roster-server"},
	reasons.CertificateEnds:              {effect: reasons.EffectNone, command: "roster ca status"},
	reasons.CertificateEnded:             {effect: reasons.EffectNone, command: "roster ca status"},
	reasons.MailCertificateFile:          {effect: reasons.EffectNone, command: agentCheck},
	reasons.FenceTestFails:               {effect: reasons.EffectNone, command: agentCheck},
	reasons.PeerUntrusted:                {effect: reasons.EffectNone, command: agentCheck},
	reasons.NodeAhead:                    {effect: reasons.EffectNone, fix: reasons.FixAdoptNode},
	reasons.NodeFrozenByHost:             {effect: reasons.EffectNone, fix: reasons.FixFreezeFile, command: agentCheck},
	reasons.TwoAgents:                    {effect: reasons.EffectNone, fix: reasons.FixTwoAgents, command: getNode},
	reasons.SameEndpoint:                 {effect: reasons.EffectNone, fix: reasons.FixSameEndpoint, command: agentCheck},
	reasons.Frozen:                       {effect: reasons.EffectNone, fix: reasons.FixUnfreeze, command: "roster freeze list"},
	reasons.RolloutPaused:                {effect: reasons.EffectNone, fix: reasons.FixResumeRollout, command: "roster rollout status"},
	reasons.NothingPlaced:                {effect: reasons.EffectNone, command: "roster topology export"},
	reasons.FloorShort:                   {effect: reasons.EffectNone, command: "roster node list"},
	reasons.FloorAboveSlots:              {effect: reasons.EffectNone, command: "roster node list"},
	reasons.MaintenanceStopped:           {effect: reasons.EffectNone, command: "roster maintenance status"},
	reasons.MaintenanceOverdue:           {effect: reasons.EffectNone, command: "roster maintenance status"},

	reasons.LeaderChanges:    {fix: reasons.FixLeaderChanges},
	reasons.NodeRenamed:      {fix: reasons.FixForgetName},
	reasons.NodeCordoned:     {fix: reasons.FixUncordonNode},
	reasons.NodeDrainDone:    {fix: reasons.FixUndrainNode},
	reasons.NodeDraining:     {fix: reasons.FixUndrainNode},
	reasons.NodeObserves:     {fix: reasons.FixActivateNode},
	reasons.NodeUnplaced:     {fix: reasons.FixAddToPool},
	reasons.ServiceInBackoff: {fix: reasons.FixRetryService},
}

// others makes a finding of each sentence that is left.
func (g *grouping) others() (all []*v1.Finding) {
	merged := slices.Concat(g.sharedFaults(), mergedNotices(g.take(is(reasons.AgentWarns, reasons.ObservationUnknown))))
	g.Sentences = append(g.Sentences, merged...)
	g.Sentences = reasons.Folded(g.Sentences)
	for len(g.Sentences) > 0 {
		r := g.Sentences[0]
		g.Sentences = g.Sentences[1:]
		if is(reasons.MaintenanceRuns)(r) {
			r = g.withoutCause(r)
		}
		all = append(all, g.other(r, kinds[r.GetCode()]))
	}
	return all
}

// hasOwnFinding matches the reasons for a wait that another finding names. That one says whether they are planned.
var hasOwnFinding = has(is(reasons.NodeDown, reasons.NodeSuspect, reasons.Frozen, reasons.SafeModeHolds, reasons.NoUserGuard, reasons.UsersOffline,
	reasons.ObservationUnknown))

// withoutCause returns the sentence of a maintenance with the nodes that wait for such a reason, instead of the reason.
func (g *grouping) withoutCause(runs *v1.Reason) *v1.Reason {
	held := slice.Filter(g.Status.GetMaintenance().GetNodes(), func(e *v1.MaintenanceNode) bool {
		return !maintenance.Granted(e) && hasOwnFinding(e.GetWaiting()) || e.GetPhase() == maintenance.Draining && !record.Live(g.Node(e.GetNode()))
	})
	runs = proto.CloneOf(runs)
	runs.Details = slices.DeleteFunc(runs.GetDetails(), hasOwnFinding)
	if len(held) > 0 {
		runs.Args["waiting"] = reasons.List(slice.Map(held, (*v1.MaintenanceNode).GetNode))
	}
	return runs
}

// mergedNotices merges the equal notices of different nodes.
func mergedNotices(notices []*v1.Reason) (all []*v1.Reason) {
	for _, r := range notices {
		r = proto.CloneOf(r)
		r.Args["nodes"] = r.GetArgs()["node"]
		delete(r.Args, "node")
		all = append(all, r)
	}
	return reasons.Merged(all)
}

func (g *grouping) other(r *v1.Reason, k kind) *v1.Finding {
	f := &v1.Finding{}
	if f.Cause, f.Fix = reasons.CutFix(r); k.with != nil {
		f.Actions = g.take(is(k.with...), about(r))
	}
	if effect := g.effectOf(r, k); effect != "" {
		f.Effects, f.Fix = list(reasons.New(effect, "services", r.GetArgs()["services"], "stores", r.GetArgs()["store"])), advise(f.GetFix(), k.run(r))
	}
	if closed := slice.Filter(f.GetActions(), is(reasons.GetsNoClients)); len(closed) > 0 {
		f.Effects, f.Actions = list(ofServices(reasons.EffectServed, values(closed, "service"))), nil
	}
	if is(reasons.FloorShort)(r) && len(f.GetEffects()) > 0 {
		f.Fix = g.moreNodes(r, f.GetFix())
	}
	if r.GetArgs()["canary"] != "" && !is(reasons.EvidenceHolds, reasons.VerifyAwaited)(r) {
		f.Fix = cmp.Or(g.abort(), f.GetFix())
	}
	if k.fix != "" {
		f.Fix = cmp.Or(g.first(is(k.fix), about(r)), f.GetFix())
	} else if k.effect == reasons.EffectMayBeSlow {
		f.Fix = cmp.Or(g.first(is(reasons.FixDecidePlan), g.startsFor(r.GetArgs()["pool"])), f.GetFix())
	}
	return f
}

// startsFor matches the sentence of a plan that starts a service for a pool.
func (g *grouping) startsFor(pool string) match {
	return func(r *v1.Reason) bool {
		p := slice.Find(g.Status.GetPlans(), (*v1.ProposedPlan).GetId, r.GetArgs()["plan"])
		return slices.ContainsFunc(rollout.PlanMoves(p.GetPlan()), func(m *v1.Move) bool {
			return m.GetAction() == v1.Action_ACTION_START && m.GetPool() == pool
		})
	}
}

// effectOf corrects the effect of a kind for one sentence.
func (g *grouping) effectOf(r *v1.Reason, k kind) string {
	switch args := r.GetArgs(); {
	case is(reasons.UsersMixed, reasons.MaintenanceStopped)(r): // they need an operator, also if the state is OK
	case g.Status.GetState() == v1.StatusState_STATUS_STATE_OK, g.Status.GetPlannedWork(), args["validity"] == "ends_soon", args["check"] == "helo":
		return ""
	case r.GetCode() == reasons.SeriesConflict && args["running"] == "":
		return reasons.EffectNone
	case is(reasons.AgentWarns, reasons.ObservationUnknown)(r) && !slices.ContainsFunc(record.Notices(g.Node(nodesOf(r)[0])), record.Notice.MayHideFailure):
		return ""
	}
	return k.effect
}

// about matches the sentences that name no other node or freeze than r.
func about(r *v1.Reason) match {
	return func(other *v1.Reason) bool {
		node := other.GetArgs()["node"]
		return other.GetArgs()["scope"] == r.GetArgs()["scope"] && (node == "" || slices.Contains(nodesOf(r), node))
	}
}

// run returns the command of a kind for one sentence, or nil.
func (k kind) run(r *v1.Reason) *v1.Reason {
	node := cmp.Or(nodesOf(r)...)
	switch {
	case k.command == "":
		return nil
	case k.command == agentCheck || !strings.HasPrefix(k.command, "roster "):
		return run(k.command, "on", cmp.Or(node, r.GetArgs()["name"]))
	}
	return run(strings.NewReplacer("NODE", node, "POOL", r.GetArgs()["pool"]).Replace(k.command))
}

// withNoteAsCause makes a backoff or a stand-in the first finding, if nothing else explains why the cluster is degraded.
func (g *grouping) withNoteAsCause(all []*v1.Finding) []*v1.Finding {
	i := slices.IndexFunc(all, func(f *v1.Finding) bool { return is(reasons.ServiceInBackoff, reasons.StandInServes)(f.GetCause()) })
	if i < 0 || len(all[0].GetEffects()) > 0 {
		return all
	}
	promoted := g.other(all[i].GetCause(), kind{effect: reasons.EffectNone, command: "roster node list"})
	promoted.Fix, all[i] = cmp.Or(all[i].GetFix(), promoted.GetFix()), promoted
	slices.SortStableFunc(all, byHarm)
	return all
}
