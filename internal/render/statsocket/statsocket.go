// Package statsocket talks to a running HAProxy through its stats socket. It owns the commands
// and the format of their answers. It must not know what the servers are.
package statsocket

import (
	"cmp"
	"context"
	"encoding/csv"
	"fmt"
	"io"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// answerWithin is the time limit of one command.
const answerWithin = 5 * time.Second

// Socket is the path of a stats socket.
type Socket string

// Server is what HAProxy knows of one server.
type Server struct {
	Backend, Name string
	// Up is true if it gets new clients. Failed is true if its last health check failed.
	Up, Failed bool
	// Disabled is true if an operator has disabled it.
	Disabled bool
	// Unchecked is true if it is up only because its first check has not ended.
	Unchecked bool
	// Fault is HAProxy's own text for why it cannot use the server. It is empty if HAProxy can, and if
	// an operator has disabled the server.
	Fault string
	// AgentWait is how long HAProxy last waited for the agent in vain. It is 0 if the agent
	// answered or refused the connection.
	AgentWait time.Duration
	// AgentLost is true if the agent has not answered, for whatever reason.
	AgentLost        bool
	Sessions, Weight int
}

// Ask sends one command, and returns the answer.
func (s Socket) Ask(ctx context.Context, command string) (string, error) {
	conn, err := (&net.Dialer{Timeout: answerWithin}).DialContext(ctx, "unix", string(s))
	if err != nil {
		return "", err
	}
	defer func() { _ = conn.Close() }()
	_ = conn.SetDeadline(time.Now().Add(answerWithin)) // a closed connection fails below
	if _, err := io.WriteString(conn, command+"\n"); err != nil {
		return "", err
	}
	answer, err := io.ReadAll(conn)
	return string(answer), err
}

// Backends returns the names of all backends.
func (s Socket) Backends(ctx context.Context) ([]string, error) {
	answer, err := s.Ask(ctx, "show backend")
	_, names, _ := strings.Cut(answer, "\n")
	return strings.Fields(names), err
}

// EndSessions ends all sessions of a server.
func (s Socket) EndSessions(ctx context.Context, backend, server string) error {
	return s.order(ctx, "shutdown sessions server "+backend+"/"+server)
}

// MarkDown keeps new clients away from a server until it passes its next check.
func (s Socket) MarkDown(ctx context.Context, backend, server string) error {
	return s.order(ctx, "set server "+backend+"/"+server+" health down")
}

// SetWeight gives a server a weight, until its agent names another one.
func (s Socket) SetWeight(ctx context.Context, backend, server string, weight int) error {
	return s.order(ctx, fmt.Sprintf("set server %s/%s weight %d", backend, server, weight))
}

// SetDisabled disables or enables a server, as an operator would.
func (s Socket) SetDisabled(ctx context.Context, backend, server string, disabled bool) error {
	verb := "enable"
	if disabled {
		verb = "disable"
	}
	return s.order(ctx, verb+" server "+backend+"/"+server)
}

// order sends a command that has no output.
func (s Socket) order(ctx context.Context, command string) error {
	answer, err := s.Ask(ctx, command)
	if answer = strings.TrimSpace(answer); err == nil && answer != "" {
		return fmt.Errorf("HAProxy answers: %s", answer)
	}
	return err
}

// Servers returns the servers of all backends.
func (s Socket) Servers(ctx context.Context) ([]Server, error) {
	const allServers = "show stat -1 4 -1"
	answer, err := s.Ask(ctx, allServers)
	if err != nil {
		return nil, err
	}
	rows, err := csv.NewReader(strings.NewReader(answer)).ReadAll()
	if err != nil || len(rows) == 0 || rows[0][0] != "# pxname" {
		return nil, fmt.Errorf("%s does not answer like HAProxy: %.80q", s, answer)
	}
	var servers []Server
	for _, row := range rows[1:] {
		servers = append(servers, parseServer(rows[0], row))
	}
	return servers, nil
}

func parseServer(header, row []string) Server {
	text := func(column string) string {
		if i := slices.Index(header, column); i >= 0 {
			return strings.TrimPrefix(row[i], "* ") // the star marks a check in progress
		}
		return ""
	}
	number := func(column string) int {
		n, _ := strconv.Atoi(text(column)) // an empty cell is 0
		return n
	}
	check := text("check_status")
	s := Server{
		Backend: row[0], Name: text("svname"), Sessions: number("scur"), Weight: number("weight"),
		Up:     strings.HasPrefix(text("status"), "UP") && text("weight") != "0", // an agent drains with that weight
		Failed: strings.HasPrefix(check, "L") && !strings.Contains(check, "OK"),
	}
	s.Unchecked, s.Disabled = s.Up && check == "INI", text("status") == "MAINT"
	s.Fault = faultOf(s, text)
	s.AgentLost = slices.Contains([]string{"SOCKERR", "L4CON", "L4TOUT", "L7TOUT"}, text("agent_status"))
	if strings.HasSuffix(text("agent_status"), "TOUT") {
		s.AgentWait = time.Duration(max(1, number("agent_duration"))) * time.Millisecond
	}
	return s
}

const (
	lacksAddress = "MAINT (resolution)"
	agentFault   = "agent check: "
)

// faultOf returns the value of Server.Fault. text returns a cell of the server's row.
func faultOf(s Server, text func(column string) string) string {
	status := text("status")
	switch {
	case status == lacksAddress:
		return status
	case !strings.HasPrefix(status, "DOWN"):
		return ""
	case status == "DOWN (agent)" && !s.Failed:
		return agentFault + describeCheck(text("agent_desc"), text("last_agt"))
	}
	return describeCheck(text("check_desc"), text("last_chk"))
}

// checkStep matches the step of a check in its result. It differs between services with the same fault.
var checkStep = regexp.MustCompile(`\s*\bat (initial connection )?step\b.*`)

func describeCheck(kind, detail string) string {
	kind = cmp.Or(kind, "DOWN")
	if detail = checkStep.ReplaceAllString(detail, ""); detail != "" {
		return kind + ": " + detail
	}
	return kind
}

// LacksConnection reports whether a Server.Fault means that no connection to the server was made.
// "Health analyze" is about the connection of a client.
func LacksConnection(fault string) bool {
	return strings.HasPrefix(fault, "Layer4") || strings.HasPrefix(fault, "Socket error") || strings.HasPrefix(fault, "Health analyze")
}

// StopsClients reports whether a Server.Fault also keeps clients from the server in a backend without health checks.
func StopsClients(fault string) bool {
	return LacksConnection(fault) || strings.HasPrefix(fault, agentFault) || fault == lacksAddress
}
