package session

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/internal/diagnosis"
	"roster/proto/readable"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
	"roster/server/rpc/values"
)

// maxCode is the maximum size of the code of a notice, in bytes.
const maxCode = 64

// maxSignals is how many signals of one service are stored. Their details have at most maxSignalDetail bytes.
const maxSignals, maxSignalDetail = 24, 256

// sanitize prepares an agent's message for the log. It cleans and shortens the texts of
// daemons, and refuses a message that is still too large. Nothing of a refused message
// is written.
func sanitize(m *v1.SessionRequest) error {
	if beat := m.GetHeartbeat(); beat != nil {
		beat.HostFreeze = readable.Line(beat.GetHostFreeze(), fsm.MaxText)
		beat.Daemons = fsm.CleanDaemons(beat.GetDaemons())
		for _, r := range beat.GetReports() {
			r.Detail, r.Diagnosis = shortened(r.GetDetail(), r.GetDiagnosis(), fsm.MaxText)
			r.Notices = r.GetNotices()[:min(len(r.GetNotices()), fsm.MaxNotices)]
			for _, n := range r.GetNotices() {
				n.Code = readable.Line(n.GetCode(), maxCode)
				n.Text, n.Diagnosis = shortened(n.GetText(), n.GetDiagnosis(), fsm.MaxText)
			}
			r.Signals = r.GetSignals()[:min(len(r.GetSignals()), maxSignals)]
			for _, s := range r.GetSignals() {
				s.Name, s.Config = readable.Line(s.GetName(), maxCode), readable.Line(s.GetConfig(), maxCode)
				s.Detail, s.Diagnosis = shortened(s.GetDetail(), s.GetDiagnosis(), maxSignalDetail)
			}
		}
		if proto.Size(m) > fsm.MaxClaims { // a certificate with many names must not end the session
			dropNames(beat)
		}
	}
	if hello := m.GetHello(); hello != nil {
		hello.Version = readable.Line(hello.GetVersion(), fsm.MaxText)
	}
	if size := proto.Size(m); size > fsm.MaxClaims {
		return rpcerror.Invalid(
			"the agent sent a message of %d bytes; at most %d: configure fewer labels, services or endpoints on this node", size, fsm.MaxClaims)
	}
	return nil
}

// shortened returns the two fields of a text for one line of at most so many bytes. It adds no parts, since
// they could make a message too large that the agent has just shortened.
func shortened(whole string, parts *v1.Diagnosis, most int) (string, *v1.Diagnosis) {
	text := diagnosis.Read(whole, parts).Line(most)
	if parts == nil {
		return text.String(), nil
	}
	return text.Fields()
}

func dropNames(beat *v1.Heartbeat) {
	for _, d := range beat.GetDaemons() {
		for _, c := range d.GetCertificates() {
			c.Names = nil
		}
	}
}

// complete reports whether a heartbeat has a state for every service. An agent that has
// just started may not have probed all services yet. Incomplete heartbeats are not
// written, since a service without a state would count as stopped.
func complete(beat *v1.Heartbeat) bool {
	return !slices.ContainsFunc(beat.GetReports(), func(r *v1.ServiceReport) bool {
		return r.GetState() == v1.ServiceState_SERVICE_STATE_UNSPECIFIED
	})
}

// checkHello returns an error unless the first message is a Hello with a node and an
// instance.
func checkHello(first *v1.SessionRequest) error {
	hello := first.GetHello()
	if hello == nil {
		return rpcerror.Invalid("a session begins with a Hello")
	}
	if hello.GetNode() == "" || hello.GetInstance() == "" {
		return rpcerror.Invalid("a Hello names its node and its instance")
	}
	return nil
}

// checkValues refuses claims that break a rule, unless the agent already ran with them. stored
// is the record of the node, or nil.
func checkValues(stored *v1.Node, hello *v1.Hello) error {
	if hello.GetGeneration() > 0 && (stored == nil || stored.GetUnconfirmed()) {
		return nil // after a restore or a rename, the state may lack the claims that were accepted
	}
	accepted := values.OfClaims(stored.GetClaims())
	for _, fault := range values.OfClaims(hello.GetClaims()) {
		if !slices.Contains(accepted, fault) {
			return rpcerror.Invalid("the config of node %s: %s", readable.Line(hello.GetNode(), fsm.MaxText), fault)
		}
	}
	return nil
}
