package fsm

import (
	"cmp"
	"fmt"

	"google.golang.org/protobuf/proto"

	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// do applies one command. An error means a broken invariant.
func (d *draft) do(env *storev1.Envelope) (*storev1.Result, error) {
	if d.cluster != nil && env.GetClusterId() != d.cluster.GetId() {
		return nil, fmt.Errorf("%w: %q, this is %q", ErrOtherCluster, env.GetClusterId(), d.cluster.GetId())
	}
	d.env = env
	key, digest, early := d.lookupRequest(env)
	if early != nil {
		return d.complete(early), nil
	}
	if d.outdated(env) {
		// The result is not stored, so that the leader can plan the request again.
		return d.complete(refused(codeAborted, reasons.ChangedWhilePlanning)), nil
	}
	clear(d.touched)
	d.frozen = nil
	result, err := d.dispatch(env.GetCommand())
	if err != nil {
		return nil, err
	}
	d.settleFloors()
	if result.GetChanged() {
		d.noteChange()
	}
	d.complete(result)
	// A refusal with an English text is returned but not stored. The wording may differ
	// between builds, and the state must be the same on all members.
	if key != (requestKey{}) && result.GetRefusal().GetReason().GetText() == "" {
		d.recordRequest(key, digest, result)
	}
	return result, nil
}

// outdated reports whether the topology or the command's node has changed since the leader
// planned the command.
func (d *draft) outdated(env *storev1.Envelope) bool {
	basis, c := env.GetPlanBasis(), env.GetCommand()
	id := cmp.Or(c.GetActivateNode().GetId(), c.GetDrainNode().GetId())
	if basis == nil {
		return false
	}
	return basis.GetRevision() != d.revision() || basis.GetGeneration() != node.SetGeneration(d.nodes.get(id))
}

// dispatch calls the handler of a command. If there is no handler, the entry is
// invalid: a leader never writes commands that some member cannot read.
func (d *draft) dispatch(c *storev1.Command) (*storev1.Result, error) {
	if _, first := c.GetCommand().(*storev1.Command_InitCluster); !first && d.cluster == nil {
		return refused(codeFailedPrecondition, reasons.NotInitialised), nil
	}
	if !d.since(Schema) && !d.since(SchemaOf(c)) {
		return schemaRefusal(SchemaOf(c), nil), nil
	}
	for _, handle := range handlers {
		if result := handle(d, c); result != nil {
			return result, nil
		}
	}
	return nil, fmt.Errorf("%w: no handler for it", ErrUndecodable)
}

// handlers has the handler of each command.
var handlers = []func(*draft, *storev1.Command) *storev1.Result{
	on((*storev1.Command).GetInitCluster, (*draft).initCluster),
	on((*storev1.Command).GetPutMember, (*draft).putMember),
	on((*storev1.Command).GetRemoveMember, (*draft).removeMember),
	on((*storev1.Command).GetApplyTopology, (*draft).applyTopology),
	on((*storev1.Command).GetRegisterNode, (*draft).registerNode),
	on((*storev1.Command).GetReportNode, (*draft).reportNode),
	on((*storev1.Command).GetSetNodeStates, (*draft).setNodeStates),
	on((*storev1.Command).GetUpdateNode, withNode((*draft).updateNode)),
	on((*storev1.Command).GetCordonNode, withNode((*draft).cordonNode)),
	on((*storev1.Command).GetRemoveNode, withNode((*draft).removeNode)),
	on((*storev1.Command).GetMoveAssignments, (*draft).moveAssignments),
	on((*storev1.Command).GetDrainNode, withNode((*draft).drainNode)),
	on((*storev1.Command).GetActivateNode, withNode((*draft).activateNode)),
	on((*storev1.Command).GetAdoptNode, withNode((*draft).adoptNode)),
	on((*storev1.Command).GetRetryNode, withNode((*draft).retryNode)),
	on((*storev1.Command).GetMoveQueue, (*draft).moveQueue),
	on((*storev1.Command).GetReplaceNode, withNode((*draft).replaceNode)),
	on((*storev1.Command).GetCreateFreeze, (*draft).createFreeze),
	on((*storev1.Command).GetDeleteFreezes, (*draft).deleteFreezes),
	on((*storev1.Command).GetExitSafeMode, (*draft).exitSafeMode),
	on((*storev1.Command).GetDecidePlan, (*draft).decidePlan),
	on((*storev1.Command).GetSettleRollout, (*draft).settleRollout),
	on((*storev1.Command).GetNoteAgent, (*draft).noteAgent),
	on((*storev1.Command).GetRaiseEpoch, (*draft).raiseEpoch),
	on((*storev1.Command).GetPauseRollout, (*draft).pauseRollout),
	on((*storev1.Command).GetAbortRollout, (*draft).abortRollout),
	on((*storev1.Command).GetSettleCanary, (*draft).settleCanary),
	on((*storev1.Command).GetResizePools, (*draft).resizePools),
	on((*storev1.Command).GetCompareStates, (*draft).compareStates),
	on((*storev1.Command).GetStartMaintenance, (*draft).startMaintenance),
	on((*storev1.Command).GetAskMaintenance, (*draft).askMaintenance),
	on((*storev1.Command).GetAdvanceMaintenance, (*draft).advanceMaintenance),
	on((*storev1.Command).GetReportMaintenance, (*draft).reportMaintenance),
	on((*storev1.Command).GetResumeMaintenance, (*draft).resumeMaintenance),
	on((*storev1.Command).GetAbortMaintenance, (*draft).abortMaintenance),
	on((*storev1.Command).GetPutAuthorities, (*draft).putAuthorities),
	on((*storev1.Command).GetCreateToken, (*draft).createToken),
	on((*storev1.Command).GetDeleteToken, (*draft).deleteToken),
	on((*storev1.Command).GetUseToken, (*draft).useToken),
	on((*storev1.Command).GetNoteTokenRefused, (*draft).noteTokenRefused),
	on((*storev1.Command).GetNoteCertificate, (*draft).noteCertificate),
	on((*storev1.Command).GetRevokeCertificates, (*draft).revokeCertificates),
	on((*storev1.Command).GetNoteAccess, (*draft).noteAccess),
	on((*storev1.Command).GetAcceptItems, (*draft).acceptItems),
	on((*storev1.Command).GetWithdrawItems, (*draft).withdrawItems),
	on((*storev1.Command).GetNoteBackup, (*draft).noteBackup),
	on((*storev1.Command).GetNoteAuthorityExported, (*draft).noteAuthorityExported),
	on((*storev1.Command).GetReportRenderer, (*draft).reportRenderer),
	on((*storev1.Command).GetForgetRenderer, (*draft).forgetRenderer),
	on((*storev1.Command).GetPutHostAddresses, (*draft).putHostAddresses),
	on((*storev1.Command).GetNoteBalancer, (*draft).noteBalancer),
	on((*storev1.Command).GetSetUnproven, (*draft).setUnproven),
	on((*storev1.Command).GetReportVerifier, (*draft).reportVerifier),
	on((*storev1.Command).GetForgetVerifier, (*draft).forgetVerifier),
	on((*storev1.Command).GetNoteIncident, (*draft).noteIncident),
	on((*storev1.Command).GetNoteSessions, (*draft).noteSessions),
	on((*storev1.Command).GetConfirmZone, (*draft).confirmZone),
	on((*storev1.Command).GetPutUserTable, (*draft).putUserTable),
	on((*storev1.Command).GetConfirmFenced, (*draft).confirmFenced),
}

// on builds an entry of handlers from a getter and a handler for one type of command. The
// returned function returns nil for all other types.
func on[T any](content func(*storev1.Command) *T, handle func(*draft, *T) *storev1.Result) func(*draft, *storev1.Command) *storev1.Result {
	return func(d *draft, c *storev1.Command) *storev1.Result {
		if content(c) == nil {
			return nil
		}
		return handle(d, content(c))
	}
}

// nodeCommand is an operator's command about one node.
type nodeCommand interface {
	proto.Message
	GetId() string
	GetExpectedGeneration() uint64
}

// withNode returns a handler that looks up the command's node first. The handler refuses
// the command if the node does not exist, or does not have the expected generation.
func withNode[C nodeCommand](handle func(*draft, *v1.Node, C) *storev1.Result) func(*draft, C) *storev1.Result {
	return func(d *draft, c C) *storev1.Result {
		n := d.nodes.get(c.GetId())
		if n == nil {
			return noNode(c.GetId())
		}
		m, expected := c.ProtoReflect(), c.GetExpectedGeneration()
		if m.Has(m.Descriptor().Fields().ByName("expected_generation")) && expected != n.GetGeneration() {
			r := refused(codeAborted, reasons.StaleGeneration, "node", n.GetId(), "generation", reasons.Number(n.GetGeneration()), "expected", reasons.Number(expected))
			r.Generation = n.GetGeneration()
			return r
		}
		return handle(d, n, c)
	}
}
