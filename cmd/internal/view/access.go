package view

import (
	"fmt"
	"strings"

	"roster/cmd/internal/word"
	"roster/proto/duration"
	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

// Authority returns the cluster's certificate authorities, and what a replacement waits
// for.
func Authority(look Look, a *v1.GetAuthorityResponse) string {
	t := look.table("AUTHORITY", "ENDS", "ISSUES")
	for _, one := range a.GetAuthorities() {
		t.Row(one.GetFingerprint()[:min(12, len(one.GetFingerprint()))], word.Time(one.GetExpireTime()), word.YesNo(one.GetIssues()))
	}
	var out strings.Builder
	out.WriteString(t.String())
	fmt.Fprintf(&out, "Certificates are valid for %s.\n", duration.Text(a.GetValidity().AsDuration()))
	for _, waiting := range []struct {
		who   string
		names []string
	}{{"members", a.GetWaitingMembers()}, {"nodes", a.GetWaitingNodes()}, {"users", a.GetWaitingUsers()}} {
		if len(waiting.names) > 0 {
			fmt.Fprintf(&out, "These %s do not have the newest certificate yet: %s.\n", waiting.who, ids(waiting.names))
		}
	}
	if end := a.GetEndTime(); end != nil {
		fmt.Fprintf(&out, "The old authority is trusted until %s, for users who have not renewed their certificate.\n", word.Time(end))
	}
	return out.String()
}

// Tokens returns a table with one join token per line.
func Tokens(look Look, tokens []*v1.JoinToken) string {
	t := look.table("ID", "FOR", "USED", "UNTIL", "SINCE", "BY")
	for _, one := range tokens {
		t.Row(one.GetId(), enum.Word(one.GetKind()), fmt.Sprintf("%d of %d", one.GetUsed(), one.GetUses()), word.Time(one.GetExpireTime()), word.Time(one.GetCreateTime()), word.Who(one.GetActor()))
	}
	return orNone(t, "No join token can be used.")
}

// Users returns a table with one user per line.
func Users(look Look, users []*v1.User) string {
	t := look.table("NAME", "ROLE", "EXPIRES", "REVOKED", "CREATED", "BY")
	for _, u := range users {
		t.Row(u.GetName(), u.GetRole(), word.Time(u.GetExpireTime()), word.Time(u.GetRevokeTime()), word.Time(u.GetCreateTime()), word.Who(u.GetActor()))
	}
	return orNone(t, "No user is known.")
}

// Revocations returns a table with one revocation per line.
func Revocations(look Look, revocations []*v1.Revocation) string {
	t := look.table("CERTIFICATES OF", "REVOKED", "BY")
	for _, r := range revocations {
		by := "restore or recovery"
		if r.GetActor() != "" {
			by = word.Who(r.GetActor())
		}
		t.Row(r.GetParty(), word.Time(r.GetRevokeTime()), by)
	}
	return orNone(t, "No certificate was revoked.")
}
