package postfix

import (
	"context"
	"regexp"
	"strings"

	"roster/agent/mailserver/postfix/postconf"
	"roster/internal/users/usergroup"
)

// Calls implements mailserver.Caller.
func (s *Server) Calls(ctx context.Context) (usergroup.Calls, error) {
	written, err := s.written(ctx)
	if err != nil {
		return usergroup.Calls{}, err
	}
	main, err := s.conf().Written(ctx)
	if err != nil {
		return usergroup.Calls{}, err
	}
	master, err := s.conf().Services(ctx)
	return callsIn(written, main, master), err
}

var policySocket = regexp.MustCompile(`check_policy_service[\s,{]+([^\s,}]+)`)

func callsIn(written string, main postconf.Values, master postconf.Services) (calls usergroup.Calls) {
	for _, match := range policySocket.FindAllStringSubmatch(written, -1) {
		if own := master.Find(strings.TrimPrefix(match[1], "unix:private/"), "unix"); own.Name != "" {
			calls.Commands = append(calls.Commands, own.Command)
		} else {
			calls.Policies = append(calls.Policies, match[1])
		}
	}
	for _, service := range master {
		switch {
		case service.Program != "pipe":
		case transportOf(main["virtual_transport"]) == service.Name:
			calls.Commands = append(calls.Commands, service.Command)
		case mayChoose(main, service.Name):
			calls.PossibleCommands = append(calls.PossibleCommands, service.Command)
		}
	}
	if main["mailbox_command"] != "" && main["mailbox_transport"] == "" {
		calls.PossibleCommands = append(calls.PossibleCommands, main["mailbox_command"])
	}
	return calls
}

// mayChoose reports whether a parameter names a transport, or a table could.
func mayChoose(main postconf.Values, transport string) bool {
	for name, value := range main {
		isTable := strings.HasSuffix(name, "transport_maps") && value != ""
		namesIt := strings.HasSuffix(name, "_transport") && transportOf(value) == transport
		if isTable || namesIt {
			return true
		}
	}
	return false
}

func transportOf(route string) string {
	transport, _, _ := strings.Cut(route, ":")
	return transport
}
