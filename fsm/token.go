package fsm

import (
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm/schema"
	"roster/internal/slice"
	"roster/proto/enum"
	"roster/proto/naming"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

const (
	maxTokenUses = 10_000
	minToken     = time.Second
	maxToken     = 365 * 24 * time.Hour
	// keepToken is how long an expired token is kept, so that a refusal can say "expired"
	// instead of "unknown".
	keepToken = 7 * 24 * time.Hour
)

var tokenKinds = []v1.TokenKind{
	v1.TokenKind_TOKEN_KIND_AGENT,
	v1.TokenKind_TOKEN_KIND_MEMBER,
	v1.TokenKind_TOKEN_KIND_VIEWER,
	v1.TokenKind_TOKEN_KIND_BALANCER,
	v1.TokenKind_TOKEN_KIND_VERIFIER,
	v1.TokenKind_TOKEN_KIND_BACKUP,
}

// TokenID returns the id of the join token whose secret has the given hash.
func TokenID(secretHash []byte) string {
	if len(secretHash) != 32 {
		return ""
	}
	return hex.EncodeToString(secretHash[:6])
}

// Tokens returns the join tokens, sorted by id. It includes tokens that can no longer be
// used.
func (s *State) Tokens() []*storev1.Token { return tableTokens.all(s.db.Txn(false)) }

// RecordsRepeatedJoins reports whether the cluster's schema has the event token.repeated.
func RecordsRepeatedJoins(s *State) bool { return s.cluster.GetSchema() >= schema.Second }

// RefuseToken returns why a join token cannot be used at a given time, or nil.
func (s *State) RefuseToken(secretHash []byte, kind v1.TokenKind, now time.Time) *storev1.Refusal {
	return refuseToken(tableTokens.find(s.db.Txn(false), TokenID(secretHash)), secretHash, kind, now).GetRefusal()
}

func refuseToken(t *storev1.Token, secretHash []byte, kind v1.TokenKind, now time.Time) *storev1.Result {
	switch is := t.GetToken(); {
	case t == nil, subtle.ConstantTimeCompare(t.GetSecretHash(), secretHash) != 1:
		return refused(codePermissionDenied, reasons.TokenUnknown)
	case is.GetKind() != kind:
		return refused(codePermissionDenied, reasons.TokenWrongKind, "kind", enum.Word(is.GetKind()))
	case !now.Before(is.GetExpireTime().AsTime()):
		return refused(codePermissionDenied, reasons.TokenExpired, "since", reasons.Time(is.GetExpireTime().AsTime()))
	case is.GetUsed() >= is.GetUses():
		return refused(codePermissionDenied, reasons.TokenUsedUp, "count", reasons.Number(is.GetUses()))
	}
	return nil
}

// createToken stores a join token, and deletes tokens that expired more than keepToken ago.
func (d *draft) createToken(c *storev1.CreateToken) *storev1.Result {
	hash, asked := c.GetToken().GetSecretHash(), c.GetToken().GetToken()
	kind := asked.GetKind()
	switch {
	case len(hash) != 32:
		return invalid(errors.New("the hash of the token's secret must have 32 bytes"))
	case !slices.Contains(tokenKinds, kind):
		return invalid(errors.New("a join token must be for agents, members or viewers"))
	case asked.GetUses() == 0 || asked.GetUses() > maxTokenUses:
		return invalid(errors.New("a join token can be used 1 to 10000 times"))
	}
	expires, err := d.endTime("a join token", nil, c.GetLifetime(), minToken, maxToken)
	if err != nil {
		return invalid(err)
	}
	d.tokens.dropFunc(func(t *storev1.Token) bool {
		return d.now().Sub(t.GetToken().GetExpireTime().AsTime()) > keepToken
	})
	actors := slice.Map(d.tokens.list(), func(t *storev1.Token) string { return t.GetToken().GetActor() })
	if r := d.refuseWithoutRoom("join tokens", actors, d.limits.tokens); r != nil {
		return r
	}
	id := TokenID(hash)
	if d.tokens.get(id) != nil {
		return refused(codeAlreadyExists, reasons.TokenExists, "token", id)
	}
	d.tokens.put(&storev1.Token{SecretHash: hash, Token: &v1.JoinToken{
		Id: id, Kind: kind, Uses: asked.GetUses(), CreateTime: d.env.GetTime(), ExpireTime: expires, Actor: d.env.GetCaller(),
	}})
	d.emit(&v1.Event{Kind: EventTokenCreated, Message: reasons.OfEvent(EventTokenCreated,
		"token", id, "kind", enum.Word(kind), "count", reasons.Number(asked.GetUses()), "until", reasons.Time(expires.AsTime()))})
	return &storev1.Result{Changed: true}
}

func (d *draft) deleteToken(c *storev1.DeleteToken) *storev1.Result {
	if d.tokens.get(c.GetId()) == nil {
		return refused(codeNotFound, reasons.NoToken, "token", clip(c.GetId()))
	}
	d.tokens.drop(c.GetId())
	d.emit(&v1.Event{Kind: EventTokenRevoked, Message: reasons.OfEvent(EventTokenRevoked, "token", c.GetId())})
	return &storev1.Result{Changed: true}
}

// useToken counts one use of a join token. Uses go through the Raft log, so two members
// cannot both accept the last use. An agent cannot use a token to get the id of a live
// node.
func (d *draft) useToken(c *storev1.UseToken) *storev1.Result {
	agent := c.GetKind() == v1.TokenKind_TOKEN_KIND_AGENT
	err := checkIdentifier("name", c.GetName())
	if agent {
		err = naming.Err(naming.NodeID(c.GetName()))
	}
	if err != nil {
		return invalid(err)
	}
	id := TokenID(c.GetSecretHash())
	before := d.tokens.get(id)
	if refusal := refuseToken(before, c.GetSecretHash(), c.GetKind(), d.now()); refusal != nil {
		return refusal
	}
	if node := d.nodes.get(c.GetName()); agent && live(node) {
		return refused(codeAlreadyExists, reasons.NodeInUse, "node", node.GetId(), "address", node.GetAddress())
	}
	if IsForHost(c.GetKind()) {
		if refusal := d.admitHost(c.GetName(), c.GetKind()); refusal != nil {
			return refusal
		}
	}
	after := proto.CloneOf(before)
	after.Token.Used++
	d.tokens.put(after)
	event := &v1.Event{Kind: EventTokenUsed, Message: reasons.OfEvent(EventTokenUsed,
		"token", id, "kind", enum.Word(c.GetKind()), "name", c.GetName(), "address", clip(c.GetAddress()))}
	if agent {
		event.Node = c.GetName()
	}
	d.emit(event)
	return &storev1.Result{Changed: true}
}

// noteTokenRefused emits an event about a refused join token. Members can refuse a token
// without this command, so that an unknown caller cannot fill the Raft log.
func (d *draft) noteTokenRefused(c *storev1.NoteTokenRefused) *storev1.Result {
	d.emit(&v1.Event{Kind: EventTokenRefused, Reason: boundReason(c.GetReason()), Message: reasons.OfEvent(EventTokenRefused,
		"address", clip(c.GetAddress()), "name", clip(c.GetName()))})
	return &storev1.Result{Changed: true}
}
