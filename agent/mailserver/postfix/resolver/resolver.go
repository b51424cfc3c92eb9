// Package resolver asks a running Postfix where it would send the mail for an address, as its queue manager
// does. No tool gives that answer, and only the resolver knows all tables.
package resolver

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"time"

	"roster/agent/mailserver/postfix/postconf"
	"roster/internal/diagnosis"
)

// Bits of Hop.Flags.
const (
	failed       = 1 << 3
	ClassLocal   = 1 << 8
	ClassAlias   = 1 << 9
	ClassVirtual = 1 << 10
)

// answerWithin limits the lookups for one address.
const answerWithin = 20 * time.Second

// Hop is the answer for one address.
type Hop struct {
	Transport, NextHop string
	Flags              int
}

// IsOwnDomain reports whether this Postfix is the final destination for the address.
func (h Hop) IsOwnDomain() bool { return h.Flags&(ClassLocal|ClassAlias|ClassVirtual) != 0 }

// Dial opens a connection, as net.Dialer.DialContext does.
type Dial = func(ctx context.Context, network, address string) (net.Conn, error)

// Resolve returns the hop of each recipient of a message. main has the settings of main.cf.
func Resolve(ctx context.Context, dial Dial, main postconf.Values, sender string, recipients []string) (all []Hop, _ error) {
	conn, err := dial(ctx, "unix", filepath.Join(main["queue_directory"], "private", main["rewrite_service_name"]))
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	answers := bufio.NewReader(conn)
	for _, address := range recipients {
		_ = conn.SetDeadline(time.Now().Add(answerWithin)) // a closed connection fails below
		if _, err := fmt.Fprintf(conn, "request\x00resolve\x00sender\x00%s\x00address\x00%s\x00\x00", sender, address); err != nil {
			return nil, err
		}
		hop, err := readHop(answers)
		if err != nil {
			return nil, err
		}
		all = append(all, hop)
	}
	return all, nil
}

// readHop reads names and values that each end with a zero byte, up to an empty name.
func readHop(from *bufio.Reader) (Hop, error) {
	values := make(map[string]string)
	for {
		name, err := from.ReadString(0)
		if err != nil {
			return Hop{}, err
		}
		if name == "\x00" {
			break
		}
		value, err := from.ReadString(0)
		if err != nil {
			return Hop{}, err
		}
		values[name[:len(name)-1]] = value[:len(value)-1] // of two values for flags, the last is that of the address
	}
	if values["protocol"] != "" {
		return readHop(from) // since Postfix 3.6, a greeting comes first
	}
	flags, err := strconv.Atoi(values["flags"])
	if err != nil || flags&failed != 0 || values["transport"] == "" {
		return Hop{}, diagnosis.Errorf("a lookup failed; fix: see the log of trivial-rewrite")
	}
	return Hop{values["transport"], values["nexthop"], flags}, nil
}
