// Package dev implements `roster dev`: a whole cluster in one process. Its
// members use real ports and disks, and its agents run small servers that
// share one mailbox in memory. It is for trying Roster and for tests. Code for
// production must not import it, and it uses only the cluster's public API.
//
// Begin reading at Session.Run. The methods of a Cluster are safe for
// concurrent use.
package dev

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"roster/client"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/screen"
	"roster/cmd/internal/ui"
	"roster/fsm/topology"
	"roster/proto/english"
	"roster/proto/pause"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Session is one run of `roster dev`.
type Session struct {
	Options Options
	// Source is the content of the topology file, and FileName its name.
	Source   []byte
	FileName string
	// AllowShortage applies the topology even if there are not enough nodes for
	// it.
	AllowShortage bool
	// Once ends the run as soon as the cluster has settled.
	Once bool
	// Picture draws the state on a screen. Otherwise each change is printed.
	Picture bool
	// Timeout is how long the cluster may take to settle.
	Timeout time.Duration
	Out     io.Writer
	Notes   io.Writer
	// Show prints a status in the format that the user chose.
	Show func(*v1.Status) error

	page   string // the link to the web page
	scales bool   // a pool follows the load of imap
}

// ErrNotSettled means that the cluster did not settle within the timeout.
var ErrNotSettled = errors.New("the services did not become ready in time")

// Run runs a cluster until ctx ends or, with Once, until it has settled.
func (s Session) Run(ctx context.Context) error {
	parsed, err := topology.Parse(s.FileName, s.Source)
	if err != nil {
		return err
	}
	s.scales = slices.ContainsFunc(parsed.GetPools(), func(p *v1.Pool) bool { return p.GetScale() != nil && slices.Contains(p.GetServices(), "imap") })
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if !s.Once {
		fmt.Fprintf(s.Notes, "Starting %s and %s.\n", english.Count(s.Options.Members, "member"), english.Count(len(s.Options.Nodes), "node"))
	}
	cluster, err := Start(ctx, s.Options, parsed)
	if err != nil {
		return err
	}
	defer cluster.Close()
	api, err := client.New(client.Config{Members: cluster.Addresses(), Logger: s.Options.Logger})
	if err != nil {
		return err
	}
	defer func() { _ = api.Close() }() // no call is open any more

	page, err := ui.New(&connect.Link{Client: api})
	if err != nil {
		return err
	}
	s.page = page.URL()

	failed := make(chan error, 3)
	var servers sync.WaitGroup
	servers.Go(func() { failed <- page.Run(ctx, 0) }) // the page stays as long as the cluster
	servers.Go(func() { failed <- cluster.control(ctx) })
	defer func() {
		cancel()
		servers.Wait() // control removes its socket
	}()
	go func() {
		select {
		case <-ctx.Done():
		case <-cluster.Failed():
			failed <- cluster.Err()
			cancel()
		}
	}()
	switch {
	case s.Once:
	case s.drawsInPlace():
		ui.OpenBrowser(s.page) // the notes are part of the picture
	default:
		s.printNotes(cluster)
	}
	err = s.drive(ctx, api, cluster)
	select {
	case cause := <-failed:
		if cause != nil && !errors.Is(cause, context.Canceled) {
			return cause
		}
	default:
	}
	return err
}

func (s Session) drive(ctx context.Context, api *client.Client, cluster *Cluster) error {
	settle, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	if !s.Once {
		group, watched := errgroup.WithContext(ctx)
		group.Go(func() error { return s.watch(watched, api, cluster) })
		group.Go(func() error { return s.explainTimeout(settle, ctx, s.apply(settle, api, len(cluster.nodes))) })
		if err := group.Wait(); ctx.Err() == nil {
			return err
		}
		return nil
	}
	if err := s.apply(settle, api, len(cluster.nodes)); err != nil {
		return s.explainTimeout(settle, ctx, err)
	}
	status, err := waitUntilSettled(settle, api)
	if err != nil {
		return s.explainTimeout(settle, ctx, err)
	}
	return s.Show(status)
}

// explainTimeout adds ErrNotSettled if the timeout was the reason for the error.
func (s Session) explainTimeout(settle, whole context.Context, err error) error {
	if err != nil && settle.Err() != nil && whole.Err() == nil {
		return fmt.Errorf("%w (%s): %w", ErrNotSettled, s.Timeout, err)
	}
	return err
}

// apply waits until all nodes are up, and then applies the topology. Members refuse a
// topology that too few nodes can fill. On a slow machine, the reason may be a node that
// was suspect for a moment, so apply then tries again.
func (s Session) apply(ctx context.Context, api *client.Client, nodes int) error {
	var refused error
	err := until(ctx, func() (bool, error) {
		before, err := allUp(ctx, api, nodes)
		if err != nil {
			return false, err
		}
		_, refused = v1.NewTopologyServiceClient(api).ApplyTopology(ctx, &v1.ApplyTopologyRequest{
			RequestId: api.RequestID(), Source: s.Source, FileName: s.FileName, AllowShortage: s.AllowShortage,
		})
		if refused == nil {
			return true, nil
		}
		after, err := allUp(ctx, api, nodes)
		return err == nil && after.Equal(before), refused
	})
	return cmp.Or(err, refused)
}

// allUp returns when the state of a node last changed. It returns an error unless all
// nodes are up.
func allUp(ctx context.Context, api *client.Client, nodes int) (changed time.Time, err error) {
	list, err := v1.NewNodeServiceClient(api).ListNodes(ctx, &v1.ListNodesRequest{})
	if err != nil {
		return changed, err
	}
	up := 0
	for _, n := range list.GetNodes() {
		if n.GetState() == v1.NodeState_NODE_STATE_UP {
			up++
		}
		if at := n.GetStateChangeTime().AsTime(); at.After(changed) {
			changed = at
		}
	}
	if up < nodes {
		return changed, fmt.Errorf("%d of %d nodes are up", up, nodes)
	}
	return changed, nil
}

func waitUntilSettled(ctx context.Context, api *client.Client) (*v1.Status, error) {
	var last *v1.Status
	err := until(ctx, func() (bool, error) {
		answer, err := v1.NewClusterServiceClient(api).GetStatus(ctx, &v1.GetStatusRequest{})
		if err != nil {
			return false, err
		}
		last = answer.GetStatus()
		return last.GetSettled() && undisturbed(last), nil
	})
	if err != nil && last != nil {
		return nil, fmt.Errorf("%w\n%s", err, strings.Join(reasons.Texts(last.GetSentences()), "\n"))
	}
	return last, err
}

// undisturbed reports whether a status shows no trace of a late heartbeat. On a busy host,
// a cluster can be settled while a node is suspect or another one stands in for it.
func undisturbed(s *v1.Status) bool {
	for _, n := range s.GetNodes() {
		if n.GetState() != v1.NodeState_NODE_STATE_UP {
			return false
		}
	}
	for _, m := range s.GetMembers() {
		if m.GetState() != v1.MemberState_MEMBER_STATE_UP || len(m.GetUnreachedBy()) > 0 {
			return false
		}
	}
	for _, service := range s.GetServices() {
		if len(service.GetStandIns()) > 0 && len(s.GetShortages()) == 0 {
			return false
		}
	}
	return !s.GetStale() && s.GetSafeMode() == nil
}

// watch shows the state until ctx ends.
func (s Session) watch(ctx context.Context, api *client.Client, cluster *Cluster) error {
	show, end := s.display(cluster)
	defer end()
	var repeat reminder
	for {
		frame := readFrame(ctx, api)
		if ctx.Err() != nil {
			return nil
		}
		cluster.demand.follow(frame.Status)
		if err := show(frame); err != nil {
			return err
		}
		if s.notesScrollAway() && repeat.isDue(frame.Status.GetIndex(), time.Now()) {
			s.printNotes(cluster)
		}
		cluster.demand.steer(ctx, api)
		pause.For(ctx, 200*time.Millisecond)
	}
}

// readFrame reads the data for one frame.
func readFrame(ctx context.Context, api *client.Client) (frame screen.Frame) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	answer, err := v1.NewClusterServiceClient(api).GetStatus(ctx, &v1.GetStatusRequest{})
	if err != nil {
		return screen.Frame{LastError: client.Sentence(err)}
	}
	frame.Status = answer.GetStatus()
	events, err := v1.NewEventServiceClient(api).ListEvents(ctx, &v1.ListEventsRequest{Stale: true, PageSize: 50})
	if err != nil {
		frame.LastError = client.Sentence(err)
	}
	frame.Events = events.GetEvents()
	return frame
}

// display returns a function that shows a frame: on a screen, or as text if the
// status has changed. Call end after the last frame.
func (s Session) display(cluster *Cluster) (show func(screen.Frame) error, end func()) {
	if s.Picture {
		picture := screen.New(s.Out)
		return func(f screen.Frame) error {
			if picture.InPlace() {
				f.Notes = s.notes(cluster)
			}
			return picture.Draw(f)
		}, func() { _ = picture.Close() } // this only restores the cursor
	}
	var last uint64
	return func(f screen.Frame) error {
		if f.Status == nil || f.Status.GetIndex() == last {
			return nil
		}
		last = f.Status.GetIndex()
		return s.Show(f.Status)
	}, func() {}
}
