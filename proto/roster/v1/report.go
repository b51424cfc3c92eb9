// Package rosterv1 has the messages and services of the API. All other files are generated. This one
// has the comparisons of reports that agents and members share, and must not know any rule of either.
package rosterv1

import "slices"

// Refused reports whether clients refuse such a certificate.
func (x Validity) Refused() bool { return x >= Validity_VALIDITY_NOT_YET_VALID }

// Accepted reports whether clients are known to accept such a certificate.
func (x Validity) Accepted() bool { return x != Validity_VALIDITY_UNSPECIFIED && !x.Refused() }

// SameState reports whether two reports differ at most in their texts, notices, counts and times.
func (x *ServiceReport) SameState(y *ServiceReport) bool {
	flags := func(r *ServiceReport) [10]bool {
		return [...]bool{
			r.GetDaemonStopped(), r.GetQueueKept(), r.GetGone(), r.GetStandby(), r.GetCheckFailed(), r.GetCheckFailedLong(),
			r.GetPortClosed(), r.GetRefusesClients(), r.GetUnchecked(), r.GetUnsteady(),
		}
	}
	return x.GetState() == y.GetState() && x.GetPid() == y.GetPid() && x.GetCertificate() == y.GetCertificate() && flags(x) == flags(y) &&
		x.GetTooFewNodes() == y.GetTooFewNodes() && x.GetStartDuration().AsDuration() == y.GetStartDuration().AsDuration() &&
		slices.EqualFunc(x.GetSignals(), y.GetSignals(), sameResult) && x.SamePortTests(y) &&
		x.GetCheckedWorkTime().AsTime().Equal(y.GetCheckedWorkTime().AsTime())
}

// SamePortTests reports whether two reports have the same results for silent nodes.
func (x *ServiceReport) SamePortTests(y *ServiceReport) bool {
	return slices.EqualFunc(x.GetPortTests(), y.GetPortTests(), func(a, b *PortTest) bool {
		return a.GetNode() == b.GetNode() && a.GetAnswers() == b.GetAnswers()
	})
}

// sameResult reports whether two signals differ at most in the words of their details and the times of their change.
func sameResult(x, y *Signal) bool {
	return x.GetName() == y.GetName() && x.GetValue() == y.GetValue() &&
		x.GetPassed() == y.GetPassed() && x.GetPassedElsewhere() == y.GetPassedElsewhere() &&
		x.GetConfig() == y.GetConfig() && x.GetEdited() == y.GetEdited() &&
		x.GetAdded() == y.GetAdded() && x.GetUncompared() == y.GetUncompared() &&
		(x.GetDetail() == "") == (y.GetDetail() == "") && // only a part that cannot be tried has a detail and no value
		x.GetKnownFailureTime().AsTime().Equal(y.GetKnownFailureTime().AsTime())
}
