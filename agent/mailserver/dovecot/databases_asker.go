package dovecot

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"roster/agent/host/jsonfile"
	"roster/agent/mailserver/dovecot/authsocket"
)

// askAnywayAfter ends the wait for a server that has never greeted. Its address may be wrong, since the client
// library has config files of its own.
const askAnywayAfter = time.Minute

var (
	// errServerAway means that a server which has greeted the agent before no longer does.
	errServerAway = errors.New("the SQL server of its users does not answer")
	// errServerUnknown means that it has never greeted the agent. That says nothing certain about Dovecot.
	errServerUnknown = errors.New("the agent does not reach the SQL server of its users")
)

// databaseAsker sends the lookups for one kind of database, one at a time. It is safe for concurrent use.
//
// Each lookup during an outage of MySQL or MariaDB starts an auth worker that cannot connect. In 2.3, that worker
// still fails logins after the server is back. In 2.4.1, it crashes. So after a lookup that has failed, the next
// one waits until the server greets. The same holds for the first one.
type databaseAsker struct {
	kind string
	// record is the path of a file with the servers that have greeted. That shows that their addresses are right.
	record string
	client *authsocket.Client
	// turn has an element during a lookup. It protects the fields below.
	turn chan struct{}
	// answered is true if the last lookup succeeded. greeted is true if the server has greeted since the last one
	// that did. It is not dialled again then, since it blocks a host after many connections without a login.
	answered, greeted bool
	// doubted is when a server did not greet that never has. It is zero once all have.
	doubted time.Time
}

// askerOfUsers returns the asker for userdbs. record is the path of a file that it may write.
func askerOfUsers(record string) *databaseAsker {
	return &databaseAsker{kind: authsocket.UserDB, record: record, client: authsocket.New(), turn: make(chan struct{}, 1)}
}

// askerOfPasswords returns the asker for passdbs. Those in SQL are never asked.
func askerOfPasswords() *databaseAsker {
	return &databaseAsker{kind: authsocket.PassDB, client: authsocket.New(), turn: make(chan struct{}, 1)}
}

// Lookup asks for one name. The caller has asked the setup whether it may.
func (a *databaseAsker) Lookup(ctx context.Context, s databaseSetup, name string) (authsocket.Answer, error) {
	return a.ask(ctx, s, func() (authsocket.Answer, error) { return a.client.Lookup(ctx, s.Socket, a.kind, name) })
}

// List asks for the names of users.
func (a *databaseAsker) List(ctx context.Context, s databaseSetup) (authsocket.Answer, error) {
	return a.ask(ctx, s, func() (authsocket.Answer, error) { return a.client.List(ctx, s.Socket) })
}

func (a *databaseAsker) ask(ctx context.Context, s databaseSetup, request func() (authsocket.Answer, error)) (authsocket.Answer, error) {
	select {
	case a.turn <- struct{}{}:
		defer func() { <-a.turn }()
	case <-ctx.Done():
		return authsocket.Answer{}, ctx.Err()
	}
	if a.kind == authsocket.UserDB && !a.answered && !a.greeted {
		if err := a.reachServers(ctx, s); err != nil {
			return authsocket.Answer{}, err
		}
	}
	answer, err := request()
	a.answered = err == nil && (!answer.Failed || isRefusalOfGuard(answer))
	if a.answered {
		a.greeted = false
	}
	return answer, err
}

// reachServers returns an error while a userdb has no server that greets.
func (a *databaseAsker) reachServers(ctx context.Context, s databaseSetup) error {
	var now, before reached
	_ = jsonfile.Read(a.record, &before) // without it, no server has greeted yet
	for _, db := range s.userdbs {
		now.add(db.servers)
	}
	known := slices.Equal(now.Addresses, before.Addresses)
	for _, db := range s.userdbs {
		if err := anyGreets(ctx, db.servers); err != nil {
			return a.judgeSilence(err, known)
		}
	}
	a.greeted, a.doubted = true, time.Time{}
	if !known {
		_ = jsonfile.Write(a.record, now) // if that fails, an outage begins with ErrServerUnknown
	}
	return nil
}

// judgeSilence returns nil if Dovecot is asked although its server does not greet the agent.
func (a *databaseAsker) judgeSilence(err error, hasEverGreeted bool) error {
	if hasEverGreeted {
		return fmt.Errorf("%w: %w", errServerAway, err)
	}
	if a.doubted.IsZero() {
		a.doubted = time.Now()
	}
	if time.Since(a.doubted) < askAnywayAfter {
		return fmt.Errorf("%w: %w", errServerUnknown, err)
	}
	return nil
}

// reached is the content of Asker.record.
type reached struct{ Addresses []string }

func (r *reached) add(servers []sqlServer) {
	for _, s := range servers {
		r.Addresses = append(r.Addresses, s.address)
	}
}

// isRefusalOfGuard reports whether the guard of `users` has refused a name. It comes after the operator's databases,
// so those have answered.
func isRefusalOfGuard(answer authsocket.Answer) bool {
	return strings.HasPrefix(answer.Reason, "roster-")
}
