package raftnode

import (
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"roster/server/channel"
)

// This file has all access to unexported fields of hashicorp/raft. Do not use more of them.
// private_test.go names what to check before the library is updated.

// privateFields points to the unexported fields of one raft.Raft.
type privateFields struct {
	// conf holds the raft.Config. Raft loads it at each use.
	conf *atomic.Value
	// lastContact is when a follower last heard a leader. lastContactLock guards it.
	lastContact     *time.Time
	lastContactLock *sync.RWMutex
	// followerNotifyCh makes a follower compare lastContact with its heartbeat timeout.
	followerNotifyCh *chan struct{}
}

// privateFieldsOf panics if a field is missing or has another type.
func privateFieldsOf(r *raft.Raft) privateFields {
	address := func(name string) any {
		field := reflect.ValueOf(r).Elem().FieldByName(name)
		return reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Interface()
	}
	return privateFields{
		conf:             address("conf").(*atomic.Value),
		lastContact:      address("lastContact").(*time.Time),
		lastContactLock:  address("lastContactLock").(*sync.RWMutex),
		followerNotifyCh: address("followerNotifyCh").(*chan struct{}),
	}
}

// configure changes the config of the running raft. Raft's ReloadConfig cannot do that: it does
// not change the lease, and it refuses every change while the lease is longer than the
// heartbeat timeout, as on the leader of a large or slow cluster.
func (n *Node) configure(change func(*raft.Config)) {
	n.configuring.Lock()
	defer n.configuring.Unlock()
	stored := privateFieldsOf(n.raft()).conf
	conf := stored.Load().(raft.Config)
	change(&conf)
	stored.Store(conf)
}

// recordContact makes a follower act as if it had just handled a message of its leader.
func recordContact(r *raft.Raft) {
	private := privateFieldsOf(r)
	private.lastContactLock.Lock()
	defer private.lastContactLock.Unlock()
	*private.lastContact = time.Now()
}

// expireHeartbeat makes a follower act as if its heartbeat timeout had passed, unless it has
// heard a leader after heard. Raft has no call for this.
func expireHeartbeat(r *raft.Raft, heard time.Time, timeout time.Duration) {
	private := privateFieldsOf(r)
	private.lastContactLock.Lock()
	if private.lastContact.Equal(heard) {
		*private.lastContact = heard.Add(-timeout)
	}
	private.lastContactLock.Unlock()
	channel.Offer(*private.followerNotifyCh, struct{}{})
}
