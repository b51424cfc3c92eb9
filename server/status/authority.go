package status

import "roster/proto/reasons"

// missingAuthority reports a cluster that runs without certificates, unless it was created for that.
func (t *sources) missingAuthority() []*problem {
	if !t.in.OpenToHost || t.in.State.Cluster().GetNoCertificates() {
		return nil
	}
	return []*problem{fault(reasons.New(reasons.NoCertificates))}
}

// readableKeys reports the keys with which any account on the member's host could act as a member or an admin.
func (t *sources) readableKeys() (all []*problem) {
	member := t.in.State.Member(t.in.AnsweredBy).GetName()
	for _, file := range t.in.ReadableKeys {
		all = append(all, fault(reasons.New(reasons.KeyReadable, "member", member, "file", file)))
	}
	return all
}
