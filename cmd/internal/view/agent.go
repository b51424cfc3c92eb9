package view

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/cmd/internal/word"
	"roster/proto/english"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// AgentCheck returns the result of `roster agent check`.
func AgentCheck(look Look, c *filev1.AgentCheck, mode v1.AgentMode) string {
	var out strings.Builder
	fmt.Fprintf(&out, "Node %s runs %s.\n", c.GetNode(), english.Count(len(c.GetDaemons()), "daemon"))
	if mode == v1.AgentMode_AGENT_MODE_OBSERVE {
		look.text(&out, "", "The config has `mode: observe`: the agent only reports. It starts, changes and stops nothing until `roster node activate "+c.GetNode()+"`.")
	}
	for _, d := range c.GetDaemons() {
		fmt.Fprintf(&out, "\n%s\n", look.Paint.Bold("Daemon "+d.GetName()))
		look.sentences(&out, "  ", daemonSentences(d))
		for _, command := range d.GetExempt() {
			out.WriteString("    " + command + "\n") // not wrapped, because users copy it
		}
		t := look.table("SERVICE", "ENDPOINT", "ANSWERS", ">SESSIONS")
		t.Indent = "  "
		for _, s := range d.GetServices() {
			sessions := "?"
			if s.Sessions != nil {
				sessions = strconv.Itoa(int(s.GetSessions()))
			}
			if len(s.GetEndpoints()) == 0 {
				t.Row(s.GetName(), "none", "", "")
			}
			for _, e := range s.GetEndpoints() {
				t.Row(s.GetName(), e.GetAddress(), word.YesNo(e.GetAnswers()), sessions)
			}
		}
		out.WriteString("\n" + t.String())
		var parts triedParts
		for _, s := range d.GetServices() {
			parts.addService(s.GetName(), s.GetParts())
		}
		parts.write(&out, look, "  ")
		t = certificateTable(look, &v1.DaemonReport{Name: d.GetName(), Certificates: d.GetCertificates()})
		t.Indent = "  "
		section(&out, t)
		if d.GetSender() != nil {
			out.WriteString("\n")
			look.sentences(&out, "  ", []string{"It would send " + sending(d.GetSender()) + "."})
		}
		userGuard(&out, look, d)
		if len(d.GetFaults()) > 0 {
			out.WriteString("\n  " + look.Paint.Bad("What is wrong:") + "\n")
			look.sentences(&out, "  ", d.GetFaults())
		}
		out.WriteString("\n  Its config, with all that is filled in:\n")
		for line := range strings.Lines(string(strictyaml.Format(shortConfig(d.GetConfig())))) {
			out.WriteString("    " + line)
		}
	}
	return out.String()
}

// shortConfig returns a config without its services, and without the text of a long script.
func shortConfig(d *filev1.DaemonConfig) *filev1.DaemonConfig {
	d = proto.CloneOf(d)
	d.Services = nil
	for i, arg := range d.GetCheck().GetCommand() {
		if lines := strings.Count(arg, "\n"); lines > 1 {
			d.Check.Command[i] = fmt.Sprintf("(a script of %d lines, shown with --output json)", lines)
		}
	}
	return d
}

// runsSentence says whether a daemon runs, and what the agent does about that.
func runsSentence(d *filev1.DaemonCheck) string {
	switch {
	case d.GetRunning() && d.GetPid() != 0:
		return fmt.Sprintf("It runs as process %d. The agent takes it over as it is.", d.GetPid())
	case d.GetRunning():
		return "It runs. The agent takes it over as it is."
	case slices.ContainsFunc(d.GetNotices(), func(n *v1.Notice) bool { return n.GetUnknown() == v1.Observed_OBSERVED_UNIT }):
		return "Whether it runs is unknown."
	case slices.Contains(d.GetFaults(), d.GetUserGuard().GetFault()):
		return "It does not run. The agent starts it only with the guard."
	}
	return "It does not run. The agent starts it when the node is to serve any of its services."
}

func daemonSentences(d *filev1.DaemonCheck) []string {
	all := []string{runsSentence(d), fmt.Sprintf("Services change by %s: %s.", word.Of(d.GetChangeMode()), d.GetChangeModeReason())}
	if d.QueuedMessages != nil {
		all = append(all, english.Count(d.GetQueuedMessages(), "message")+" in its queue on this host.")
	}
	for _, s := range d.GetServices() {
		for _, m := range s.GetMetrics() {
			if m.Value != nil {
				all = append(all, fmt.Sprintf("The metric %s of %s is %s.", m.GetName(), s.GetName(), strconv.FormatFloat(m.GetValue(), 'f', -1, 64)))
			} else if !slices.Contains(d.GetFaults(), m.GetError()) {
				all = append(all, "The "+m.GetError())
			}
		}
	}
	if d.GetWorks() {
		all = append(all, "Its check passes.")
	}
	for _, n := range d.GetNotices() {
		if n.GetAdvice() { // the others are among the faults
			all = append(all, n.GetText())
		}
	}
	if len(d.GetUnlisted()) > 0 {
		all = append(all, "It also listens at "+strings.Join(d.GetUnlisted(), ", ")+
			". Roster neither closes these ports nor counts their sessions. If clients use them, add them to `endpoints`.")
	}
	if d.GetDetail() != "" {
		all = append(all, d.GetDetail())
	}
	if len(d.GetBanned()) > 0 {
		all = append(all, "It bans this node now: "+strings.Join(d.GetBanned(), ", ")+".")
	}
	if len(d.GetBannable()) > 0 {
		all = append(all, "It could ban this node, and probes would fail: "+strings.Join(d.GetBannable(), ", ")+". To prevent it, run:")
	}
	return all
}
