package authsocket

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// maxNames is how many users of a listing are kept. With maxOfDomain, they belong to several customers.
	maxNames    = 200
	maxOfDomain = 20
	// enoughLines ends a listing. Dovecot 2.4 writes each line by itself, and about 270 of them fill the socket.
	enoughLines = 200
	// pauseEndsListing applies if fewer lines fill the socket.
	pauseEndsListing = 2 * time.Second
	// maxUnread is more than a socket holds by default.
	maxUnread = 256 << 10
)

// List returns some of the first users that the databases list.
//
// It looks at the lines in the socket without reading them, and disconnects when it has seen enough. The auth process
// of 2.3.19 and 2.4.1 crashes if a full socket gets room again while the listing goes on to the next userdb.
func (c *Client) List(ctx context.Context, socket string) (Answer, error) {
	return c.ask(ctx, socket, "LIST\t1\tuser=*"+as("doveadm"), peekAtListing)
}

func peekAtListing(conn *net.UnixConn) (answer Answer, _ error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return answer, err
	}
	unread := make([]byte, maxUnread)
	var failure error
	err = raw.Read(func(fd uintptr) (done bool) { // it runs again whenever more has arrived
		closed := peerHasClosed(fd)
		size, _, err := unix.Recvfrom(int(fd), unread, unix.MSG_PEEK)
		switch {
		case errors.Is(err, unix.EAGAIN), errors.Is(err, unix.EINTR):
			return false
		case err != nil:
			failure = err
			return true
		}
		text := string(unread[:size])
		var ended bool
		answer, ended = parseListing(text)
		switch {
		case ended:
			_, _ = unix.Read(int(fd), unread) // otherwise the connection ends with a reset
			return true
		case strings.Count(text, "\n") >= enoughLines:
			return true
		case closed:
			failure = io.ErrUnexpectedEOF
			return true
		case len(answer.Names) > 0:
			_ = conn.SetDeadline(time.Now().Add(pauseEndsListing))
		default:
			_ = conn.SetDeadline(time.Now().Add(answersWithin))
		}
		return false
	})
	if len(answer.Names) > 0 {
		return answer, nil
	}
	return answer, cmp.Or(err, failure)
}

// peerHasClosed also works while the socket has unread data.
func peerHasClosed(fd uintptr) bool {
	state := []unix.PollFd{{Fd: int32(fd)}}
	_, _ = unix.Poll(state, 0)
	return state[0].Revents&unix.POLLHUP != 0
}

// parseListing reads the whole lines of a text, and reports whether the listing has ended.
func parseListing(text string) (answer Answer, ended bool) {
	for line := range strings.Lines(text) {
		if line, isWhole := strings.CutSuffix(line, "\n"); isWhole && answer.add(strings.Split(line, "\t")) {
			return answer, true
		}
	}
	return answer, false
}

func (a *Answer) addName(name string) {
	_, domain, _ := strings.Cut(name, "@")
	domainHasEnough := domain != "" && a.ofDomain[domain] == maxOfDomain
	if len(a.Names) == maxNames || domainHasEnough {
		return
	}
	if a.ofDomain == nil {
		a.ofDomain = map[string]int{}
	}
	a.ofDomain[domain]++
	a.Names = append(a.Names, name)
}
