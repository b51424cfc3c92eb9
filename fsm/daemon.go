package fsm

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/internal/node"
	"roster/proto/naming"
	"roster/proto/readable"
	v1 "roster/proto/roster/v1"
)

// maxDestinations is the maximum number of domains in the summary of a queue.
const maxDestinations = 3

// maxStays is the maximum number of causes for which messages stay on a node, and maxStayIDs that
// of the queue ids for each cause.
const (
	maxStays   = 16
	maxStayIDs = 5
)

// maxPushShards is the maximum number of processes of one daemon that send push.
const maxPushShards = 8

// maxStoreTimeouts is the maximum number of settings of a database that are too long.
const maxStoreTimeouts = 8

// Limits for the names of a certificate or a sender, and the addresses or faults of a sender.
const (
	maxDNSNames    = 100
	maxSenderParts = 16
	maxFlowDomains = 32
)

// Limits for the addresses that a daemon trusts, and for a certificate that signs itself, in bytes.
const (
	maxTrustLists    = 16
	maxTrustNetworks = 64
	maxSelfSigned    = 4096
)

// CleanDaemons bounds an agent's reports on its daemons, removes control characters from them,
// and sorts them. It changes the reports that it gets.
func CleanDaemons(all []*v1.DaemonReport) []*v1.DaemonReport {
	all = all[:min(len(all), maxServices)]
	short := func(texts ...*string) {
		for _, text := range texts {
			*text = readable.Line(*text, maxIdentity)
		}
	}
	for _, r := range all {
		short(&r.Name, &r.Software, &r.Version, &r.DiskVersion, &r.ChangedConfig)
		r.VersionError, r.Certificates = clip(r.GetVersionError()), cleanCertificates(r.GetCertificates())
		cleanSender(r.GetSender())
		cleanFlow(r.GetFlow())
		cleanTrust(r.GetTrust())
		r.Users = cleanUsers(r.GetUsers())
		if use := r.GetStoreUse(); use != nil {
			short(&use.Store, &use.Series, &use.Ticket)
		}
		if t := r.GetStoreTimeouts(); t != nil {
			t.TooLong, t.Unknown = cleanTexts(t.GetTooLong(), maxStoreTimeouts, maxIdentity), clip(t.GetUnknown())
		}
		if m := r.GetMove(); m != nil {
			m.LastError, m.Stays = clip(m.GetLastError()), cleanStays(m.GetStays())
			clipParts(m.GetDiagnosis())
		}
		if h := r.GetHandover(); h != nil {
			h.Key, h.Error = readable.Line(h.GetKey(), maxIdentity), clip(h.GetError())
		}
		if p := r.GetPush(); p != nil {
			p.Shards = p.GetShards()[:min(len(p.GetShards()), maxPushShards)]
		}
		if q := r.GetQueue(); q != nil {
			q.ListError, q.FlushError = clip(q.GetListError()), clip(q.GetFlushError())
			clipParts(q.GetListDiagnosis(), q.GetFlushDiagnosis())
			q.Unconfirmed = cleanStays(q.GetUnconfirmed())
			if q.GetOldestTime().CheckValid() != nil {
				q.OldestTime = nil
			}
			q.Destinations = q.GetDestinations()[:min(len(q.GetDestinations()), maxDestinations)]
			for _, to := range q.GetDestinations() {
				short(&to.Domain)
				to.LastError = clip(to.GetLastError())
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *v1.DaemonReport) int { return cmp.Compare(a.GetName(), b.GetName()) })
	return slices.CompactFunc(all, func(a, b *v1.DaemonReport) bool { return a.GetName() == b.GetName() })
}

func cleanTrust(t *v1.AddressTrust) {
	if t == nil {
		return
	}
	t.Incomplete = t.GetIncomplete() || len(t.GetLists()) > maxTrustLists
	t.Lists = t.GetLists()[:min(len(t.GetLists()), maxTrustLists)]
	t.UnguardedPorts = t.GetUnguardedPorts()[:min(len(t.GetUnguardedPorts()), maxServices)]
	t.AdmittedBalancers = cleanTexts(t.GetAdmittedBalancers(), maxTrustNetworks, maxIdentity)
	t.AdmissionObstacle = clip(t.GetAdmissionObstacle())
	for _, l := range t.GetLists() {
		t.Incomplete = t.GetIncomplete() || len(l.GetNetworks()) > maxTrustNetworks
		l.Setting, l.Networks = clip(l.GetSetting()), cleanTexts(l.GetNetworks(), maxTrustNetworks, maxIdentity)
		l.Balancers = cleanTexts(l.GetBalancers(), maxTrustNetworks, maxIdentity)
		l.Ports = l.GetPorts()[:min(len(l.GetPorts()), maxServices)]
	}
}

func cleanFlow(f *v1.MailFlow) {
	if f == nil {
		return
	}
	f.FailingDomains = cleanTexts(f.GetFailingDomains(), maxFlowDomains, MaxText)
	f.DeliveredDomains = cleanTexts(f.GetDeliveredDomains(), maxFlowDomains, MaxText)
	if s := f.GetStall(); s != nil {
		s.Domain, s.Error = clip(s.GetDomain()), clip(s.GetError())
		s.Peer, s.FlushCommand = clip(s.GetPeer()), clip(s.GetFlushCommand())
	}
}

func cleanStays(all []*v1.QueueStay) []*v1.QueueStay {
	all = all[:min(len(all), maxStays)]
	for _, s := range all {
		s.Cause, s.Detail = readable.Line(s.GetCause(), maxIdentity), clip(s.GetDetail())
		s.Ids = cleanTexts(s.GetIds(), maxStayIDs, maxIdentity)
	}
	return all
}

func cleanTexts(all []string, most, longest int) []string {
	all = all[:min(len(all), most)]
	for i, text := range all {
		all[i] = readable.Line(text, longest)
	}
	return all
}

func cleanCertificates(all []*v1.MailCertificate) []*v1.MailCertificate {
	all = all[:min(len(all), node.MaxCertificates)]
	for _, c := range all {
		c.Ports, c.Names = c.GetPorts()[:min(len(c.GetPorts()), maxServices)], cleanTexts(c.GetNames(), maxDNSNames, MaxText)
		c.File, c.FileError, c.ReloadError, c.Unknown = clip(c.GetFile()), clip(c.GetFileError()), clip(c.GetReloadError()), clip(c.GetUnknown())
		clipParts(c.GetReloadDiagnosis(), c.GetUnknownDiagnosis())
		if len(c.GetSelfSigned()) > maxSelfSigned {
			c.SelfSigned = nil
		}
		if c.GetBeginTime().CheckValid() != nil || c.GetEndTime().CheckValid() != nil {
			c.BeginTime, c.EndTime = nil, nil
		}
	}
	return all
}

func cleanSender(s *v1.Sender) {
	if s == nil {
		return
	}
	s.Addresses = slices.DeleteFunc(cleanTexts(s.GetAddresses(), maxSenderParts, MaxText), func(text string) bool {
		_, ok := naming.Published(text) // they become a part of the zone
		return !ok
	})
	s.Helo, s.RelayHost, s.Unknown = clip(s.GetHelo()), clip(s.GetRelayHost()), clip(s.GetUnknown())
	clipParts(s.GetUnknownDiagnosis())
	s.Domains, s.Faults = cleanTexts(s.GetDomains(), maxDNSNames, MaxText), s.GetFaults()[:min(len(s.GetFaults()), maxSenderParts)]
	for _, f := range s.GetFaults() {
		f.Address, f.Name, f.Fix = clip(f.GetAddress()), clip(f.GetName()), clip(f.GetFix())
	}
}

// recordDaemons stores the reports on a node's daemons, and admits them to their stores. Entries
// are applied one after the other, so two series that ask at the same time are never both admitted.
func (d *draft) recordDaemons(before, after *v1.Node, reported []*v1.DaemonReport) {
	after.Daemons = CleanDaemons(reported) // Apply has decoded them, so they are not shared yet
	for _, r := range after.GetDaemons() {
		use, was := r.GetStoreUse(), node.Daemon(before, r.GetName()).GetStoreUse()
		switch {
		case use == nil || use.GetAdmitted():
		case was.GetAdmitted() && was.GetTicket() == use.GetTicket() && was.GetSeries() == use.GetSeries():
			use.Admitted = true // the agent has not got the answer yet
		default:
			others := slices.DeleteFunc(d.nodes.list(), func(n *v1.Node) bool { return n.GetId() == after.GetId() })
			use.Admitted = node.UsersOfStores(append(others, after)).Conflict(after.GetId(), r) == nil
		}
	}
	if slices.EqualFunc(before.GetDaemons(), after.GetDaemons(), func(a, b *v1.DaemonReport) bool { return proto.Equal(a, b) }) {
		after.Daemons = before.GetDaemons()
	}
	d.recordQueueMove(after)
}
