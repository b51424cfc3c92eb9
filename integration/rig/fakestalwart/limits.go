package fakestalwart

import (
	"fmt"
	"net/netip"
	"net/url"
	"time"
)

// offence is a kind of event that leads to a ban if it happens too often in one day.
type offence struct {
	name string
	most int
}

// These offences ban an address on every node and port.
var (
	scanOffence      = offence{"scan", 30}      // an unknown command before login, bytes that are not HTTP
	recipientOffence = offence{"recipient", 35} // a recipient that does not exist; counted by address and by recipient
	authOffence      = offence{"auth", 100}     // a refused login; counted by address and by name
)

// within counts one event, and reports whether the current window has at most this many
// events. Windows begin at multiples of their length, for the whole cluster.
func (s *Store) within(name string, most int, window time.Duration) bool {
	type counter struct {
		Window int64
		Count  int
	}
	now, count := time.Now().UnixNano()/int64(window), 0
	err := edit(s, "rate/"+url.PathEscape(name), func(c *counter) {
		if c.Window != now {
			*c = counter{Window: now}
		}
		c.Count++
		count = c.Count
	})
	return err == nil && count <= most
}

// offence counts an offence of an address and reports whether the address is banned now.
func (p *Process) offence(from netip.Addr, o offence, subject string) bool {
	if from == netip.MustParseAddr("127.0.0.1") || from == netip.IPv6Loopback() || contains(p.config().allowed, from) ||
		contains(p.config().trusted, from) {
		return false
	}
	good := p.Store.within(fmt.Sprintf("%s %s", o.name, from), o.most, 24*time.Hour)
	if good && subject != "" {
		good = p.Store.within(fmt.Sprintf("%s %s", o.name, subject), o.most, 24*time.Hour)
	}
	if good {
		return false
	}
	p.log("INFO", "Address banned (security."+o.name+"-ban)", "remoteIp", from)
	p.ban(from)
	return true
}
