package groups

import (
	"context"
	"strings"

	"roster/agent/mailserver/dovecot/authsocket"
	"roster/internal/diagnosis"
)

// inventedUser begins the names that the agent looks up.
const inventedUser = "roster-check"

// lookUp asks the running auth process for a user, once for each protocol. guarded is true if Roster's
// userdbs gave all answers. Only a clear answer is a fault.
func (s *Server) lookUp(ctx context.Context, in instance, user string, protocols []string) (guarded bool, fault error) {
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	found := false
	for _, protocol := range protocols {
		answer, err := s.auth.User(ctx, in.authSocket(), protocol, user)
		switch {
		case err != nil:
			return false, nil
		case answer.Has("user_group"), answer.Reason == refusal:
			found = true
		case answer.Found:
			return false, diagnosis.Errorf("a userdb of Dovecot %w; fix: set `result_success = continue-ok` in each one", errBypass)
		case answer.Failed:
			return false, nil
		}
	}
	return found, nil
}

// someUser returns a user who has a session, or else an invented one. With mayList, it first asks the
// userdb for all names, which can be expensive.
func (s *Server) someUser(ctx context.Context, in instance, mayList bool) string {
	sessions, _ := s.who(ctx, in)
	for _, users := range sessions {
		return users[0]
	}
	var listing authsocket.Answer
	if mayList {
		ctx, cancel := context.WithTimeout(ctx, s.cfg.Runner.Within)
		defer cancel()
		listing, _ = s.auth.List(ctx, in.authSocket()) // not every userdb can list
	}
	for _, name := range listing.Names {
		if !strings.HasPrefix(name, "roster-") {
			return name
		}
	}
	return inventedUser
}

func (in instance) authSocket() string { return in.base + "/auth-userdb" }
