package reasons

import (
	"strings"
	"time"

	v1 "roster/proto/roster/v1"
)

// argumentText returns the value of an argument as it appears in a text. Points in
// time are in UTC, with the word UTC. The date is omitted if the time is near;
// the arguments `age` and `left` have the distance from now. For callers, only
// the name is shown: `anna` for `roster://mail/admin/anna`.
func argumentText(r *v1.Reason, name string) string {
	value := r.GetArgs()[name]
	switch name {
	case "since":
		return clock(value, r.GetArgs()["age"])
	case "until":
		return clock(value, r.GetArgs()["left"])
	case "actor":
		return value[strings.LastIndexByte(value, '/')+1:]
	}
	return value
}

func clock(at, distance string) string {
	t, err := time.Parse(time.RFC3339, at)
	if err != nil {
		return at
	}
	if near, err := time.ParseDuration(distance); err == nil && near <= 12*time.Hour {
		return t.UTC().Format(time.TimeOnly) + " UTC"
	}
	return t.UTC().Format(time.DateTime) + " UTC"
}
