package status

import (
	"cmp"
	"strings"

	"roster/internal/diagnosis"
	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// kind has the usual effect and next step of the faults with one code. A source may know better ones.
type kind struct {
	effect string
	// ofRoutes means that the effect is unknown because a balancer or a name server may have old data.
	ofRoutes bool
	// command shows more, or whether the advice in the text has helped. NODE and POOL stand for the subject.
	command string
	// onlyWithoutAdvice means that the advice in the text has its own command.
	onlyWithoutAdvice bool
}

const (
	agentCheck    = "roster agent check"
	getNode       = "roster node get NODE"
	listNodes     = "roster node list"
	listMembers   = "roster member list"
	listEndpoints = "roster endpoint list"
	explainPool   = "roster explain POOL"
	watchStatus   = "roster status --watch"
)

// otherKind is for a code that the table lacks.
var otherKind = kind{effect: reasons.EffectUnknown, command: "roster status --all", onlyWithoutAdvice: true}

var kinds = map[string]kind{
	reasons.SeriesConflict:  {effect: reasons.EffectMailAtRisk, command: getNode},
	reasons.UsersMixed:      {effect: reasons.EffectMailAtRisk, command: agentCheck},
	reasons.NoCertificates:  {effect: reasons.EffectExposed},
	reasons.StorageMissing:  {effect: reasons.EffectMailAtRisk, command: agentCheck},
	reasons.NameMixesStores: {effect: reasons.EffectMailAtRisk},
	reasons.SenderFault:     {effect: reasons.EffectMailWaits, command: agentCheck},
	reasons.MailStalls:      {effect: reasons.EffectMailWaits},
	reasons.KeyReadable:     {effect: reasons.EffectExposed},

	reasons.DaemonTrustsBalancer:  {effect: reasons.EffectExposed},
	reasons.OldPortTrustsBalancer: {effect: reasons.EffectExposed},
	reasons.HeaderPortUnguarded:   {effect: reasons.EffectExposed},
	reasons.BalancerIsTrusted:     {effect: reasons.EffectExposed},
	reasons.BalancerSendsPlain:    {effect: reasons.EffectExposed},
	reasons.BalancerHidesClients:  {effect: reasons.EffectOneAddress},
	reasons.BalancerAwaitsStart:   {effect: reasons.EffectOneAddress},
	reasons.BalancerMixesStores:   {effect: reasons.EffectMailAtRisk},
	reasons.BalancerMayBeTrusted:  {effect: reasons.EffectMayFail},
	reasons.BalancerCannotVerify:  {effect: reasons.EffectExposed},
	reasons.BalancerLacksStore:    {effect: reasons.EffectMayFail},

	reasons.UsersWithoutNode:    {effect: reasons.EffectUnserved, command: getNode},
	reasons.MailCertificate:     {effect: reasons.EffectMayFail, command: agentCheck},
	reasons.PeerUnreached:       {effect: reasons.EffectMayFail, command: agentCheck},
	reasons.OwnersUnknown:       {effect: reasons.EffectMayFail, command: listNodes, onlyWithoutAdvice: true},
	reasons.UserHostSilent:      {effect: reasons.EffectUnknown},
	reasons.OldUserHost:         {effect: reasons.EffectUnknown},
	reasons.PushMissing:         {effect: reasons.EffectTaskWaits, command: listNodes},
	reasons.RendererFailing:     {effect: reasons.EffectUnknown, ofRoutes: true, command: "journalctl -u roster-render -n 20"},
	reasons.RendererSilent:      {effect: reasons.EffectUnknown, ofRoutes: true},
	reasons.RendererLockedOut:   {effect: reasons.EffectUnknown, ofRoutes: true},
	reasons.BalancerFails:       {effect: reasons.EffectUnserved},
	reasons.BalancerHasNoNode:   {effect: reasons.EffectUnserved},
	reasons.ServersDisabled:     {effect: reasons.EffectMayFail},
	reasons.NodeFailsTest:       {effect: reasons.EffectMayFail},
	reasons.BalancerCannotUse:   {effect: reasons.EffectMayFail},
	reasons.VerifyFails:         {effect: reasons.EffectMayFail},
	reasons.VerifierFailing:     {effect: reasons.EffectNone},
	reasons.VerifierSilent:      {effect: reasons.EffectNone},
	reasons.DNSNoAddress:        {effect: reasons.EffectMayFail, command: listEndpoints},
	reasons.DNSNameTaken:        {effect: reasons.EffectMayFail, command: listEndpoints},
	reasons.DNSSecondaryBehind:  {effect: reasons.EffectUnknown, ofRoutes: true},
	reasons.DNSSecondaryAhead:   {effect: reasons.EffectUnknown, ofRoutes: true},
	reasons.DNSSecondaryUnknown: {effect: reasons.EffectUnknown, ofRoutes: true},
	reasons.AgentWarns:          {effect: reasons.EffectNone, command: agentCheck},
	reasons.ObservationUnknown:  {effect: reasons.EffectUnknown, command: agentCheck},
	reasons.ServiceHasGrade:     {effect: reasons.EffectMayFail, command: getNode},
	reasons.NodeSuspect:         {effect: reasons.EffectUnknown, command: watchStatus},
	reasons.AgentRefused:        {effect: reasons.EffectUnknown},
	reasons.NodeUnconfirmed:     {effect: reasons.EffectUnknown, command: getNode},
	reasons.SafeModeOn:          {effect: reasons.EffectUnknown, command: "roster safe-mode status"},

	reasons.PoolAtMax:       {effect: reasons.EffectMayBeSlow, command: explainPool},
	reasons.PoolLacksNodes:  {effect: reasons.EffectMayBeSlow, command: explainPool},
	reasons.PoolWaits:       {effect: reasons.EffectMayBeSlow, command: explainPool},
	reasons.PoolOverloaded:  {effect: reasons.EffectMayBeSlow, command: explainPool},
	reasons.NodesOverloaded: {effect: reasons.EffectMayBeSlow, command: "roster top"},

	reasons.MemberSilent:                 {effect: reasons.EffectNone, command: listMembers},
	reasons.MemberUnreached:              {effect: reasons.EffectNone, command: listMembers},
	reasons.MemberBehind:                 {effect: reasons.EffectNone, command: listMembers},
	reasons.MemberTwice:                  {effect: reasons.EffectNone},
	reasons.MemberLostEntries:            {effect: reasons.EffectNone, command: listMembers},
	reasons.MemberRestoredBeside:         {effect: reasons.EffectNone},
	reasons.MemberOfOldEpoch:             {effect: reasons.EffectNone},
	reasons.EventCode("member.diverged"): {effect: reasons.EffectNone},
	reasons.CertificateEnds:              {effect: reasons.EffectNone, command: "roster ca status"},
	reasons.CertificateEnded:             {effect: reasons.EffectNone, command: "roster ca status"},
	reasons.MailCertificateFile:          {effect: reasons.EffectNone, command: agentCheck},
	reasons.FenceTestFails:               {effect: reasons.EffectNone, command: agentCheck},
	reasons.PeerUntrusted:                {effect: reasons.EffectNone, command: agentCheck},
	reasons.NodeAhead:                    {effect: reasons.EffectNone},
	reasons.NodeFrozenByHost:             {effect: reasons.EffectNone},
	reasons.TwoAgents:                    {effect: reasons.EffectNone},
	reasons.SameEndpoint:                 {effect: reasons.EffectNone},
	reasons.Frozen:                       {effect: reasons.EffectNone},
	reasons.RolloutPaused:                {effect: reasons.EffectNone},
	reasons.NothingPlaced:                {effect: reasons.EffectNone, command: "roster topology export"},
	reasons.FloorShort:                   {effect: reasons.EffectNone, command: listNodes},
	reasons.FloorAboveSlots:              {effect: reasons.EffectNone, command: listNodes},
	reasons.MaintenanceStopped:           {effect: reasons.EffectNone, command: "roster maintenance status", onlyWithoutAdvice: true},
	reasons.MaintenanceOverdue:           {effect: reasons.EffectNone, command: "roster maintenance status"},
	reasons.DrainedNodeSick:              {effect: reasons.EffectNone, command: agentCheck},
	reasons.NoUserGuard:                  {effect: reasons.EffectNone, command: agentCheck},
	reasons.PoolShort:                    {effect: reasons.EffectNone, command: explainPool},
	reasons.SpreadPlaceEmpty:             {effect: reasons.EffectNone, command: explainPool},
	reasons.ServiceInBackoff:             {effect: reasons.EffectNone, command: listNodes},
	reasons.StandInServes:                {effect: reasons.EffectNone, command: listNodes},
	reasons.PlannedOutage:                {effect: reasons.EffectNone, command: listNodes},
	reasons.PlannedMemberOutage:          {effect: reasons.EffectNone, command: listMembers},
}

// newProblem returns a problem with the usual effect and next step of its cause.
func newProblem(severity v1.Severity, cause *v1.Reason) *problem {
	p := &problem{Cause: cause, Severity: severity}
	if severity == problems.Note {
		return p
	}
	k, args := cmp.Or(kinds[cause.GetCode()], otherKind), cause.GetArgs()
	unseen := ""
	if explain.Is(cause, reasons.NodeSuspect, reasons.AgentRefused, reasons.NodeUnconfirmed, reasons.ObservationUnknown) {
		unseen = sortedList(explain.Nodes(cause))
	}
	p.Effects = present(reasons.New(k.effect, "services", args["services"], "stores", args["store"], "nodes", unseen, "routes", reasons.Flag(k.ofRoutes)))
	p.Fix = problems.Fix{Command: k.commandFor(cause), Checks: !k.onlyWithoutAdvice && !diagnosis.NamesCommand(diagnosis.Quoted(cause))}
	return p
}

func note(cause *v1.Reason) *problem { return newProblem(problems.Note, cause) }

// notes returns a note for each cause that is not nil.
func notes(causes ...*v1.Reason) []*problem { return slice.Map(present(causes...), note) }

func fault(cause *v1.Reason) *problem { return newProblem(problems.Degraded, cause) }

// faultIf returns a problem that degrades the cluster, or else a note.
func faultIf(degrades bool, cause *v1.Reason) *problem {
	if degrades {
		return fault(cause)
	}
	return note(cause)
}

// commandFor returns the command of a kind for one cause, or nil.
func (k kind) commandFor(cause *v1.Reason) *v1.Reason {
	node := cmp.Or(problems.Sorted(explain.Nodes(cause))...)
	runsOnHost := k.command == agentCheck || !strings.HasPrefix(k.command, "roster ")
	switch {
	case k.command == "":
		return nil
	case runsOnHost:
		return run(k.command, "on", cmp.Or(node, cause.GetArgs()["name"]))
	}
	return run(strings.NewReplacer("NODE", node, "POOL", cause.GetArgs()["pool"]).Replace(k.command))
}

func run(command string, args ...string) *v1.Reason {
	return reasons.New(reasons.FixRun, append(args, "command", command)...)
}
