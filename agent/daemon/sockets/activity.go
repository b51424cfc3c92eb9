package sockets

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/mdlayher/netlink"

	v1 "roster/proto/roster/v1"
)

// Connection is an established connection, with what the kernel knows about its data. TCP
// keepalives and acknowledgements are not data.
type Connection struct {
	Socket
	// Received and Sent count bytes.
	Received, Sent uint64
	// Silent is the time since the last data in either direction.
	Silent time.Duration
	// Unserved is the time since the server's last data, if Sent is not 0.
	Unserved time.Duration
	// Answered is true if the server has sent data after the client's last data.
	Answered bool
	// Pending is true if the server has not read, or the client has not acknowledged, some data.
	Pending bool
	// Tied is true if the kernel cannot tell which side was last, because the last data of both
	// fell into one tick of its clock. Answered is false then.
	Tied bool
	// Unheard is the time since the client's last packet of any kind. Unanswered counts the keepalives
	// and the repeated packets that this host has sent since.
	Unheard    time.Duration
	Unanswered int
	// namespace is a process in the connection's network namespace. 0 is the caller's.
	namespace int
}

// Connections returns the established connections at the endpoints, including those that this
// host forwards to a container, if the caller may enter its network.
func Connections(endpoints []*v1.Endpoint) ([]Connection, error) {
	found, err := listConnections(endpoints)
	prompt := make(map[int]map[string]bool) // by namespace
	for i, c := range found {
		if c.Tied && prompt[c.namespace] == nil {
			prompt[c.namespace] = answeredPromptly(c.namespace)
		}
		if c.Tied && prompt[c.namespace][c.Inode] {
			found[i].Answered, found[i].Tied = true, false
		}
	}
	return found, err
}

// listConnections is like Connections, but faster: it resolves no ties.
func listConnections(endpoints []*v1.Endpoint) ([]Connection, error) {
	found, err := connectionsIn(0, nil, matcher(endpoints))
	if err != nil && len(found) == 0 {
		return nil, fmt.Errorf("listing connections: %w", err)
	}
	forwards, _ := listForwards() // without the right, those connections are not listed
	wanted := make(map[connection]bool)
	for _, f := range forwardsAt(forwards, endpoints) {
		if f.open {
			wanted[connection{f.server, f.client}] = true
		}
	}
	for _, c := range found {
		delete(wanted, c.connection())
	}
	if len(wanted) == 0 {
		return found, nil
	}
	err = eachNamespace(func(pid int, in *netlink.Config) error {
		more, _ := connectionsIn(pid, in, func(s Socket) bool { return wanted[s.connection()] })
		found = append(found, more...)
		return nil
	})
	return found, err
}

// Received returns the bytes that the established connections with some inodes have received. It is 0 if the
// kernel does not say.
func Received(inodes map[string]bool) (sum uint64) {
	found, _ := connectionsIn(0, nil, func(s Socket) bool { return inodes[s.Inode] })
	for _, c := range found {
		sum += c.Received
	}
	return sum
}

// Offsets in inet_diag_msg of linux/inet_diag.h, and in tcp_info of linux/tcp.h.
const (
	unreadAt, unacknowledgedAt    = 56, 60
	retransmitsAt, probesAt       = 2, 3
	lastSentAt, lastReceivedAt    = 44, 52
	lastAcknowledgementAt         = 56
	bytesAckedAt, bytesReceivedAt = 120, 128
	infoAttribute, infoSize       = 2, 136
)

func connectionsIn(pid int, in *netlink.Config, wanted func(Socket) bool) (found []Connection, err error) {
	u32, u64 := binary.NativeEndian.Uint32, binary.NativeEndian.Uint64
	err = eachFromDiag(in, Established, 1<<(infoAttribute-1), func(s Socket, row []byte) {
		if !wanted(s) {
			return
		}
		unacknowledged := u32(row[unacknowledgedAt:])
		c := Connection{Socket: s, Pending: unacknowledged > 0 || u32(row[unreadAt:]) > 0, namespace: pid}
		if info := attribute(row[rowSize:], infoAttribute); len(info) >= infoSize { // otherwise it never looks quiet
			sent, received := u32(info[lastSentAt:]), u32(info[lastReceivedAt:])
			c.Received, c.Sent = u64(info[bytesReceivedAt:]), u64(info[bytesAckedAt:])+uint64(unacknowledged)
			c.Silent = time.Duration(min(sent, received)) * time.Millisecond
			c.Unserved = time.Duration(sent) * time.Millisecond
			c.Unheard = time.Duration(min(received, u32(info[lastAcknowledgementAt:]))) * time.Millisecond
			c.Unanswered = int(max(info[retransmitsAt], info[probesAt]))
			c.Answered = sent < received || c.Received == 0
			c.Tied = sent == received && !c.Answered
		}
		found = append(found, c)
	})
	return found, err
}

// attribute returns the value of a netlink attribute, or nil.
func attribute(attributes []byte, kind uint16) []byte {
	all, _ := netlink.UnmarshalAttributes(attributes) // the kernel wrote them
	for _, a := range all {
		if a.Type == kind {
			return a.Data
		}
	}
	return nil
}

// answeredPromptly returns the inodes of the sockets in the kernel's ping-pong mode. A socket
// enters it when it answers data at once, and leaves it when it has to acknowledge data without
// an answer. That tells which side was last if the times are equal. sock_diag does not have it.
// A server that sets TCP_QUICKACK, as Dovecot does, is never in that mode.
func answeredPromptly(pid int) map[string]bool {
	const inodeField, modeField = 9, 14
	found, process := make(map[string]bool), "thread-self"
	if pid != 0 {
		process = strconv.Itoa(pid)
	}
	_ = eachFromProc("/proc/"+process, func(line string) { // without the list, sessions count as busy
		if fields := strings.Fields(line); len(fields) > modeField {
			mode, _ := strconv.Atoi(fields[modeField])
			found[fields[inodeField]] = mode&1 == 1
		}
	})
	return found
}
