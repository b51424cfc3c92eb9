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

// lanHeartbeat is the longest heartbeat timeout that replaces a dead leader within a
// second. In 99 of 100 cases it takes at most 0.7 s. A timeout of 150 ms with a lease
// of 100 ms was too short: leadership changed seven times while 1,000 agents connected
// to members on a host with a load of 30. No heartbeat was late by more than 300 ms
// then.
const lanHeartbeat = 250 * time.Millisecond

const relaxedHeartbeat = 500 * time.Millisecond

// proportional returns the timing for a heartbeat timeout. The lease has the same
// length: if a leader gave up before the others would elect a new one, that would only
// cause an extra election. Reads do not rely on the lease, see ReadIndex.
func proportional(heartbeat time.Duration) timing {
	return timing{heartbeat: heartbeat, election: heartbeat, lease: heartbeat, commit: heartbeat * 2 / 25}
}

// ParseProfile returns the profile with a name.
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

// dialer makes connections to other members that notice quickly when the other host is
// gone. The kernel needs minutes to notice, and raft needs ten seconds. For that long,
// a member whose host came back would get nothing.
func (t timing) dialer() *net.Dialer {
	gone := t.connectionTimeout()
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
func (t timing) connectionTimeout() time.Duration { return max(time.Second, 2*t.heartbeat) }
