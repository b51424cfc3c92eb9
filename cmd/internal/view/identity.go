package view

import (
	"cmp"
	"strings"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// certificateTable returns the certificates of some daemons.
func certificateTable(look Look, daemons ...*v1.DaemonReport) *table.Table {
	t := look.table("CERTIFICATE OF", "PORTS", "STATE", "ENDS", "NAMES")
	for _, d := range daemons {
		for _, c := range d.GetCertificates() {
			state := strings.ReplaceAll(word.Of(c.GetValidity()), "_", " ")
			if c.GetUnknown() != "" {
				state = unknown
			} else if c.GetFromFile() {
				state += ", on disk"
			}
			t.Row(d.GetName(), word.List(slice.Map(c.GetPorts(), reasons.Number)), state, word.Time(c.GetEndTime()), word.List(c.GetNames()))
		}
	}
	return t
}

// sending says how a daemon appears to receivers, as the end of a sentence.
func sending(s *v1.Sender) string {
	if s.GetRelayHost() != "" {
		return "through the relay host " + s.GetRelayHost()
	}
	text := "from " + cmp.Or(strings.Join(s.GetAddresses(), ", "), "an unknown address") + " as " + cmp.Or(s.GetHelo(), "an unknown name")
	switch {
	case len(s.GetDomains()) == 0:
		return text + "; PTR and SPF are checked once smtp-outbound has `domains`"
	case s.GetUnknown() != "":
		return text + "; " + s.GetUnknown()
	case len(s.GetFaults()) == 0:
		return text + "; PTR, HELO and SPF pass"
	}
	return text
}
