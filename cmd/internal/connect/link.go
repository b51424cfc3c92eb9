package connect

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"roster/client"
	"roster/client/identity"
	"roster/proto/readable"
)

// Link is a connection to the cluster.
type Link struct {
	*client.Client
	known *knownMembers
	// stopFollowing is nil if the link uses only one member.
	stopFollowing func()
	// renewal is nil if the certificate is not from the cluster's own authority.
	renewal *client.Renewal
	// replacing means that the authority of a user's certificate may have been replaced.
	replacing atomic.Bool
	ages      ages
}

// Close closes the connection. Before that, it renews a user's certificate if the cluster
// has a new authority. An error at that point can be ignored.
func (l *Link) Close() {
	l.endRenewal()
	if l.stopFollowing != nil {
		l.stopFollowing()
	}
	_ = l.Client.Close()
}

// giveUp is how long a call tries to reach any member, unless --timeout is
// given.
const giveUp = 2 * time.Second

// Open creates the connection. It connects to a member only at the first call.
func (f *Flags) Open() (*Link, error) {
	if err := errors.Join(f.useContext(), f.Validate()); err != nil {
		return nil, err
	}
	if len(f.Members) == 0 {
		f.Members, f.guessed = []string{DefaultMember}, true
	}
	if f.Files.IsZero() && !f.only {
		f.Files = localAdmin(f.Members[0])
	}
	link := &Link{known: f.knownMembers()}
	link.known.log = f.serviceLog
	config := client.Config{Members: f.Members, ClusterID: f.ClusterID}
	if !f.only {
		config.Learned = link.known.get()
	}
	if f.Timeout == 0 {
		config.GiveUp = giveUp
	}
	if !f.Files.IsZero() {
		secure, err := identity.ClientTLS(f.Files, "")
		if err != nil {
			return nil, fmt.Errorf("certificates: %w", err)
		}
		link.noticeReplacement(secure, f.Files)
		config.TLS = secure
	}
	c, err := client.New(config)
	if err != nil {
		return nil, err
	}
	link.Client, f.link = c, link
	if !f.only {
		link.stopFollowing = link.followMembers()
	}
	link.startRenewal(f.Files)
	return link, nil
}

// FirstMembers returns the members that flags, variables or the context name. It connects to none.
func (f *Flags) FirstMembers() ([]string, error) {
	if len(f.Members) > 0 {
		return f.Members, nil
	}
	probe := *f
	err := probe.useContext()
	return probe.Members, err
}

// useContext takes the members and the certificate that no flag gives from a
// context.
func (f *Flags) useContext() error {
	if f.noContext {
		return nil
	}
	known, err := LoadContexts()
	if err != nil {
		return err
	}
	c, err := known.Find(f.Context)
	if err != nil {
		return err
	}
	if len(f.Members) == 0 && c != nil {
		f.Members, f.known = c.GetMembers(), keptUnder(c)
	}
	if f.Files.IsZero() {
		f.Files = filesOf(c)
	}
	return nil
}

// ClusterName returns the name of the cluster that answered, or "" if none did.
func (f *Flags) ClusterName() string {
	if f.link == nil {
		return ""
	}
	return f.link.ClusterName()
}

// Answers contain text from agents, daemons and operators. A Link makes it safe to
// print, once for all commands.

// Invoke makes a call and cleans the text in its reply.
func (l *Link) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	var header metadata.MD
	err := l.Client.Invoke(ctx, method, args, reply, append(slices.Clip(opts), grpc.Header(&header))...)
	l.ages.notice(args, header)
	clean(reply)
	return err
}

// NewStream opens a stream and cleans the text in its messages.
func (l *Link) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	s, err := l.Client.NewStream(ctx, desc, method, opts...)
	if err != nil {
		return nil, err
	}
	return &cleaningStream{ClientStream: s, ages: &l.ages}, nil
}

type cleaningStream struct {
	grpc.ClientStream
	ages    *ages
	request any
}

func (c *cleaningStream) SendMsg(m any) error {
	c.request = m
	return c.ClientStream.SendMsg(m)
}

func (c *cleaningStream) RecvMsg(m any) error {
	err := c.ClientStream.RecvMsg(m)
	clean(m)
	// A watch gets newer changes later, so only the age of a stale snapshot counts.
	if read, isRead := c.request.(readRequest); isRead && read.GetStale() && err == nil {
		header, _ := c.Header() // it has arrived before the message
		c.ages.notice(read, header)
	}
	return err
}

func clean(m any) {
	if m, ok := m.(proto.Message); ok {
		readable.Message(m)
	}
}
