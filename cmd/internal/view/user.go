package view

import (
	"roster/cmd/internal/word"
	v1 "roster/proto/roster/v1"
)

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
