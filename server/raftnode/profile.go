package raftnode

import (
	"cmp"
	"fmt"
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

// timing holds raft's timeouts for a profile. All members of a group use the same
// ones.
type timing struct {
	heartbeat, election, lease, commit time.Duration
}

// longestRoundTrip limits the wan profile, in milliseconds. With a longer round trip,
// a group would need half a minute to notice that its leader has died.
const longestRoundTrip = 3000

// timingOf returns the timing of a profile. A new leader is elected after about twice
// the heartbeat timeout, since a follower that still has a leader refuses to vote.
func timingOf(profile v1.TimingProfile, roundTripMS uint32) (timing, error) {
	switch profile {
	case v1.TimingProfile_TIMING_PROFILE_LAN:
		return proportional(lanHeartbeat), nil
	case v1.TimingProfile_TIMING_PROFILE_RELAXED:
		return proportional(relaxedHeartbeat), nil
	case v1.TimingProfile_TIMING_PROFILE_WAN:
		if roundTripMS == 0 || roundTripMS > longestRoundTrip {
			return timing{}, fmt.Errorf("the wan profile needs the worst round trip between members, 1 to %d ms, not %d", longestRoundTrip, roundTripMS)
		}
		return proportional(max(lanHeartbeat, 10*time.Duration(roundTripMS)*time.Millisecond)), nil
	default:
		return timing{}, fmt.Errorf("timing profile %v is not known: use lan, wan or relaxed", profile)
	}
}

// lanHeartbeat is the longest heartbeat timeout with which a dead leader is replaced
// within a second (0.7 s at the 99th percentile). A timeout of 150 ms with a lease of
// 100 ms was too short in a test where 1,000 agents connected at a load average of 30.
// The leader changed seven times, although no heartbeat was more than 300 ms late.
const lanHeartbeat = 250 * time.Millisecond

const relaxedHeartbeat = 500 * time.Millisecond

// proportional derives all timeouts from the heartbeat timeout. The leader lease equals
// the heartbeat timeout: with a shorter lease, a leader would step down while its
// followers still accept it. Reads do not rely on the lease, see ReadIndex.
func proportional(heartbeat time.Duration) timing {
	return timing{heartbeat: heartbeat, election: heartbeat, lease: heartbeat, commit: heartbeat * 2 / 25}
}

// Profile returns the profile with which this member runs.
func (n *Node) Profile() v1.TimingProfile { return n.cfg.Profile }

// ParseProfile parses "lan", "wan" or "relaxed".
func ParseProfile(name string) (v1.TimingProfile, error) {
	for _, profile := range []v1.TimingProfile{
		v1.TimingProfile_TIMING_PROFILE_LAN, v1.TimingProfile_TIMING_PROFILE_WAN, v1.TimingProfile_TIMING_PROFILE_RELAXED,
	} {
		if enum.Word(profile) == name {
			return profile, nil
		}
	}
	return 0, fmt.Errorf("timing profile %q is not known: use lan, wan or relaxed", name)
}

// dialer returns a dialer whose connections fail quickly when the peer's host is down.
// By default, the kernel notices after minutes, and raft after ten seconds. Until then,
// a rebooted member would receive no messages.
func (t timing) dialer() *net.Dialer {
	gone := connectionTimeout(t.heartbeat)
	return &net.Dialer{
		Timeout: gone,
		Control: func(_, _ string, raw syscall.RawConn) error {
			// The kernel of a running host acknowledges data even if the process is busy. So a
			// missing acknowledgement means that the host is gone.
			var failed error
			err := raw.Control(func(fd uintptr) {
				failed = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(2*gone/time.Millisecond))
			})
			return cmp.Or(err, failed)
		},
	}
}

// connectionTimeout returns how long this member waits for an answer before it closes a connection.
func connectionTimeout(heartbeat time.Duration) time.Duration { return max(time.Second, 2*heartbeat) }
