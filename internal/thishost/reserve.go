package thishost

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

// Reserved ports are below the range that the kernel uses for outgoing connections, and below the ports of
// `roster dev`. So neither takes a port that is closed for a moment.
const (
	firstReserved = 12000
	lastReserved  = 19999
)

// reserved keeps a UDP socket on each port number until the process ends. So no other process gets a port while
// its owner is not listening, for example during a restart. Neither Roster nor the mail daemons use UDP there.
var reserved struct {
	sync.Mutex
	sockets []net.PacketConn
}

// ReservePorts returns the first of n consecutive ports of 127.0.0.1 on which no process listens. No process
// gets them again while this one runs. It is for tests, such as those of package conformance.
func ReservePorts(n int) (int, error) {
	for range 1000 {
		first, free := firstReserved+rand.IntN(lastReserved-firstReserved+2-n), 0
		for free < n && reserve(first+free) {
			free++
		}
		if free == n {
			return first, nil
		}
	}
	return 0, fmt.Errorf("found no %d free ports in a row", n)
}

func reserve(port int) bool {
	reserved.Lock()
	defer reserved.Unlock()
	address := fmt.Sprint("127.0.0.1:", port)
	claim, err := net.ListenPacket("udp", address)
	if err != nil {
		return false
	}
	if _, err := FreePort(address); err != nil {
		_ = claim.Close() // another program listens on this port
		return false
	}
	reserved.sockets = append(reserved.sockets, claim)
	return true
}
