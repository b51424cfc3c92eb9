package main

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"google.golang.org/grpc"

	"roster/agent/daemon/sockets"
	"roster/internal/render"
	"roster/internal/render/statsocket"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// reportPause is how often a renderer looks at the ports of its balancer, and sends a report if one is due.
const reportPause = 500 * time.Millisecond

// watchServers notes which servers HAProxy cannot use, and keeps its clients away from silent hosts and disabled
// servers, until ctx ends. It needs no member.
func (r *renderer) watchServers(ctx context.Context, log *slog.Logger) {
	const failedLooks = 20 // a start or a reload of HAProxy takes less time
	var silence render.Silence
	var weights render.AgentWeights
	failed := 0
	for pause.For(ctx, render.LookEvery) {
		file := r.latest.Load()
		if file == nil {
			continue
		}
		servers, err := file.Servers(ctx)
		if err == nil && len(servers) > 0 {
			r.unusable.Observe(*file, servers, time.Now())
			if r.disabled.Observe(servers) {
				r.renderAgain()
			}
		}
		ended, refused := silence.Act(ctx, *file, servers)
		err = errors.Join(err, refused, weights.Act(ctx, *file, servers), render.FollowInTwins(ctx, *file, servers))
		if failed++; err == nil {
			failed = 0
		} else if failed == failedLooks {
			log.Warn("cannot keep clients away from nodes that do not answer", "error", err)
		}
		for _, server := range ended {
			log.Warn("ended the sessions on a node that does not answer", "node", server.Name, "backend", server.Backend, "sessions", server.Sessions)
		}
	}
}

func (r *renderer) renderAgain() {
	select {
	case r.again <- struct{}{}:
	default:
	}
}

// askForDisabled learns which servers were disabled while no renderer ran.
func (r *renderer) askForDisabled(ctx context.Context) {
	if r.options.Socket == "" {
		return
	}
	if servers, err := statsocket.Socket(r.options.Socket).Servers(ctx); err == nil { // HAProxy may not run yet
		r.disabled.Observe(servers)
	}
}

// keepReporting tells the members how the balancer is, until ctx ends. It does not wait for a check or a reload.
func (r *renderer) keepReporting(ctx context.Context, conn grpc.ClientConnInterface, log *slog.Logger) {
	unreported := false
	for pause.For(ctx, reportPause) {
		last := r.outcome.Load()
		if last == nil {
			continue
		}
		seen, isSettled := *last, true
		seen.Unusable, seen.Disabled = r.unusable.Servers(seen.File), r.disabled.Servers(seen.File)
		if file := r.latest.Load(); file != nil {
			seen.Ports, isSettled = r.ownPorts.Observe(*file, listening(), time.Now())
		}
		if !isSettled {
			continue
		}
		call, cancel := r.sh.connect.Call(ctx)
		err := r.reporter.Report(call, conn, seen)
		cancel()
		if err != nil && !unreported && ctx.Err() == nil {
			log.Warn("status does not know of this renderer; trying again", "error", err)
		}
		unreported = err != nil
	}
}

// listening returns what the kernel says now about the ports of this host.
func listening() func(host string, port uint32) render.Listening {
	all, _ := sockets.All(sockets.Listening) // members ignore a port that has never been open
	return func(host string, port uint32) render.Listening {
		ip, _ := netip.ParseAddr(host) // the flag has been checked
		isThere := func(s sockets.Socket) bool { return s.Port == port && (s.IP == ip || s.IP.IsUnspecified()) }
		if !slices.ContainsFunc(all, isThere) {
			return render.Listening{}
		}
		return render.Listening{Listens: true, Waiting: sockets.Unaccepted(&v1.Endpoint{Host: host, Port: port})}
	}
}
