package eligible

import (
	"cmp"
	"slices"

	"roster/fsm/location"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Code identifies the condition that prevents a service from starting on a node.
type Code uint8

// The codes are in the order in which the conditions are checked.
const (
	// Yes means that the service may start.
	Yes Code = iota

	// These are the lasting conditions: they change only with the topology, labels, claims
	// or mailboxes. A node that they exclude also loses its current slot.
	NotListed
	Excluded
	OutsideWhere
	CannotRun
	LacksRequired
	AlsoRuns
	OutsideEveryWhere
	DataElsewhere
	OtherStore
	KeptByPool

	// These prevent all starts on a node, and use ofRecord. They are the blocks of
	// internal/node, in the same order. Apply checks those, so a new one needs a schema.
	Drained
	Observes
	Cordoned
	Down
	Suspect
	Unconfirmed
	Ahead
	FrozenByHost

	// Frozen and the codes directly after it prevent new slots and stand-ins, and use
	// ofNode. Only placement checks them: a member still starts the services of its pool.
	Frozen

	// These are checked only where one of them can hold; see Node.failed.
	FailsHere
	FailedLately
	// MayNotSend means that receivers would refuse the node's mail.
	MayNotSend
	// NoUserGuard means that a pool has `users`, and the node would open those of other nodes.
	NoUserGuard
	// SecondDovecot means that another node may have the same mailboxes open, and nothing keeps their users apart.
	SecondDovecot
	// StorageMissing means that the node does not say where its mailboxes are, and other nodes have some too.
	StorageMissing
	// DeliversElsewhere means that the node's MTA would put the pool's mail into the mailboxes of another store.
	DeliversElsewhere
	last = DeliversElsewhere
)

// BuiltinLabels are the labels that rules read even if the topology does not name them.
// The leader's loop and what-if ignore labels that are neither here nor in the topology.
var BuiltinLabels = node.BuiltinLabels

// condition is one rule that can prevent a service from starting on a node.
type condition struct {
	reason string // its code in package reasons
	// applies reports whether a lasting condition can rule out any node for this question.
	// nil means that it always can.
	applies func(r *Rules, a Ask) bool
	// Exactly one of these three functions is set. It returns true to exclude the node.
	ofNode    func(r *Rules, a Ask) bool
	ofService func(r *Rules, a Ask, s *Service) bool
	ofRecord  func(n *v1.Node) bool
	// where returns the labels that the node should have. args returns more arguments for
	// the reason. Both may be nil.
	where func(r *Rules, a Ask, s *Service) selector
	args  func(r *Rules, a Ask, s *Service) []string
}

// selector has the accepted values of each label.
type selector = map[string]*v1.LabelValues

// conditions has the condition of each code.
var conditions = [last + 1]condition{
	NotListed: {
		reason:  reasons.NodeNotListed,
		applies: func(_ *Rules, a Ask) bool { return a.Pool != nil && a.Pool.Listed != nil },
		ofNode:  func(_ *Rules, a Ask) bool { return !a.Pool.Listed[a.Node.GetId()] },
	},
	Excluded: {
		reason:  reasons.NodeExcluded,
		applies: func(_ *Rules, a Ask) bool { return a.Pool != nil && len(a.Pool.Excluded) > 0 },
		ofNode:  func(_ *Rules, a Ask) bool { return a.Pool.Excluded[a.Node.GetId()] },
	},
	OutsideWhere: {
		reason:  reasons.NodeOutsideWhere,
		applies: func(_ *Rules, a Ask) bool { return a.Pool != nil && len(a.Pool.GetWhere()) > 0 },
		ofNode:  func(_ *Rules, a Ask) bool { return !location.Matches(a.Node.Node, a.Pool.GetWhere()) },
		where:   func(_ *Rules, a Ask, _ *Service) selector { return a.Pool.GetWhere() },
	},
	CannotRun: {
		reason:    reasons.NodeCannotRun,
		ofService: func(_ *Rules, a Ask, s *Service) bool { return !a.Node.Runs[s.Number] },
	},
	LacksRequired: {
		reason:    reasons.NodeLacksRequired,
		applies:   anyService(func(s *Service) bool { return len(s.GetRequires()) > 0 }),
		ofService: func(_ *Rules, a Ask, s *Service) bool { return !location.Matches(a.Node.Node, s.GetRequires()) },
		where:     func(_ *Rules, _ Ask, s *Service) selector { return s.GetRequires() },
	},
	AlsoRuns: {
		reason:    reasons.NodeAlsoRuns,
		applies:   func(r *Rules, _ Ask) bool { return r.hasAlwaysOn },
		ofService: func(r *Rules, a Ask, s *Service) bool { return r.forbiddenAlwaysOn(a.Node.Node, s) != nil },
		where:     func(r *Rules, a Ask, s *Service) selector { return r.forbiddenAlwaysOn(a.Node.Node, s).GetRequires() },
		args: func(r *Rules, a Ask, s *Service) []string {
			return []string{"also", r.forbiddenAlwaysOn(a.Node.Node, s).GetName()}
		},
	},
	OutsideEveryWhere: {
		reason:  reasons.NodeOutsidePools,
		applies: func(_ *Rules, a Ask) bool { return a.Pool == nil },
		ofService: func(_ *Rules, a Ask, s *Service) bool {
			return !slices.ContainsFunc(s.pools, func(p *Pool) bool { return location.Matches(a.Node.Node, p.properties) })
		},
		where: func(_ *Rules, _ Ask, s *Service) selector { return s.pools[0].properties },
	},
	DataElsewhere: {
		reason:    reasons.NodeWithoutData,
		applies:   anyService(func(s *Service) bool { return len(s.MailboxNodes) > 0 }),
		ofService: func(_ *Rules, a Ask, s *Service) bool { return a.storage(s) == DataElsewhere },
		args:      func(_ *Rules, _ Ask, s *Service) []string { return []string{"keepers", reasons.List(s.MailboxNodes)} },
	},
	OtherStore: {
		reason:    reasons.NodeHasOtherStore,
		applies:   anyService((*Service).HasStores),
		ofService: func(_ *Rules, a Ask, s *Service) bool { return a.storage(s) == OtherStore },
		args: func(_ *Rules, a Ask, s *Service) []string {
			return []string{"store", node.Store(a.Node.Node, s.GetName()), "stores", reasons.List(a.stores(s))}
		},
	},
	KeptByPool: {
		reason: reasons.NodeMayNotStandIn,
		ofNode: func(_ *Rules, a Ask) bool { return a.MayNotStandIn },
	},

	Drained:      ofBlock(node.BlockDrained),
	Observes:     ofBlock(node.BlockObserves),
	Cordoned:     ofBlock(node.BlockCordoned),
	Down:         ofBlock(node.BlockDown),
	Suspect:      ofBlock(node.BlockSuspect),
	Unconfirmed:  ofBlock(node.BlockUnconfirmed),
	Ahead:        ofBlock(node.BlockAhead),
	FrozenByHost: ofBlock(node.BlockHostFreeze),

	Frozen: {
		reason: reasons.NodeFrozen,
		ofNode: func(r *Rules, a Ask) bool { return r.frozen != nil && r.frozen(a.Node.Node) },
	},
	FailsHere: {
		reason:    reasons.ServiceNotReady,
		ofService: func(_ *Rules, a Ask, s *Service) bool { return a.Node.Fails[s.Number] },
	},
	FailedLately: {
		reason: reasons.ServiceInBackoff,
		ofService: func(r *Rules, a Ask, s *Service) bool {
			_, inBackoff := health.BackoffUntil(a.Node.Node, s.GetName(), r.now)
			return inBackoff && !a.IgnoreBackoff
		},
		args: func(r *Rules, a Ask, s *Service) []string {
			until, _ := health.BackoffUntil(a.Node.Node, s.GetName(), r.now)
			return []string{"until", reasons.Time(until)}
		},
	},
	NoUserGuard: {
		reason:    reasons.NoUserGuard,
		ofService: (*Rules).unguarded,
	},
	SecondDovecot: {
		reason:    reasons.SecondDovecot,
		ofService: func(r *Rules, a Ask, s *Service) bool { return r.mailboxes.Unguarded.Blocks(a.Node.Node, s.GetName()) },
	},
	StorageMissing: {
		reason:    reasons.StorageMissing,
		ofService: func(r *Rules, a Ask, s *Service) bool { return r.mailboxes.mayLackMailboxes(a.Node.Node, s.GetName()) },
	},
	DeliversElsewhere: {
		reason:    reasons.DeliversElsewhere,
		ofService: deliversElsewhere,
	},
	MayNotSend: {
		reason: reasons.NodeMayNotSend,
		ofService: func(r *Rules, a Ask, s *Service) bool {
			return SendingBlocks(a.Node.Node, s.GetName(), r.senders) != nil
		},
		args: func(r *Rules, a Ask, s *Service) []string {
			return []string{"fix", SendingBlocks(a.Node.Node, s.GetName(), r.senders).GetFix()}
		},
	},
}

func ofBlock(b node.Block) condition { return condition{reason: b.Code(), ofRecord: b.Applies} }

// codeOf returns the code of a block.
func codeOf(b node.Block) Code {
	if b == node.NoBlock {
		return Yes
	}
	return Drained + Code(b-node.BlockDrained)
}

// unguarded reports whether a start would let a node open the users of other nodes.
func (r *Rules) unguarded(a Ask, s *Service) bool {
	n, c := a.Node.Node, node.Claim(a.Node.Node, s.GetName())
	by := r.groupings[c.GetStorage()]
	if node.Assignment(n, s.GetName()) != nil {
		return false
	}
	if a.Pool != nil {
		if by = cmp.Or(a.Pool.GetUsers(), by); health.LacksUsers(n, a.Pool.Pool) {
			return true
		}
	}
	if node.HasUsers(n, s.GetName()) {
		return health.GuardFault(n, by).String() != ""
	}
	return usergroup.On(r.groupings[c.GetStorage()]) && health.IsDovecot(n, c)
}

func anyService(is func(*Service) bool) func(*Rules, Ask) bool {
	return func(_ *Rules, a Ask) bool { return slices.ContainsFunc(a.services(), is) }
}

// first returns the first of codes whose condition excludes the node, or Yes.
func (r *Rules) first(a Ask, codes ...Code) Code {
	for _, code := range codes {
		switch c := &conditions[code]; {
		case c.ofNode != nil && c.ofNode(r, a),
			c.ofService != nil && slices.ContainsFunc(a.services(), func(s *Service) bool { return c.ofService(r, a, s) }):
			return code
		}
	}
	return Yes
}

// services returns the services that would start.
func (a Ask) services() []*Service {
	if a.Pool != nil {
		return a.Pool.Services
	}
	return []*Service{a.Service}
}

// lasting returns the lasting conditions that apply to the question.
func (a Ask) lasting() []Code {
	if a.Pool != nil {
		return a.Pool.lasting
	}
	return a.Service.lasting
}
