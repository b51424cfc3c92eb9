package server

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"regexp"
	"runtime/pprof"
	"time"

	v1 "roster/proto/roster/v1"
	"roster/server/http/series"
	"roster/server/rpc"
)

// debugServer implements DebugService.
type debugServer struct {
	v1.UnimplementedDebugServiceServer
	m *Member
}

// describeWithin is how long GetProcess waits for the series of the cluster. A member that hangs must
// still show its goroutines.
const describeWithin = 2 * time.Second

// arguments matches the values in a line of a stack. They could be parts of a key.
var arguments = regexp.MustCompile(`(?m)\([^()\n]*0x[^()\n]*\)$`)

// GetProcess implements DebugService.
func (d debugServer) GetProcess(ctx context.Context, _ *v1.GetProcessRequest) (*v1.GetProcessResponse, error) {
	var stacks, packed bytes.Buffer
	if err := pprof.Lookup("goroutine").WriteTo(&stacks, 2); err != nil {
		return nil, fmt.Errorf("list goroutines: %w", err)
	}
	packer := gzip.NewWriter(&packed)
	_, err := packer.Write(arguments.ReplaceAll(stacks.Bytes(), []byte("(...)")))
	if err := errors.Join(err, packer.Close()); err != nil {
		return nil, fmt.Errorf("compress goroutines: %w", err)
	}
	metrics, err := series.Text(d.scrape(ctx))
	if err != nil {
		return nil, err
	}
	return &v1.GetProcessResponse{Version: d.m.cfg.Version, Goroutines: packed.Bytes(), Metrics: metrics}, nil
}

// scrape returns what this member knows without asking others, or nothing if that takes too long.
func (d debugServer) scrape(ctx context.Context) series.Scrape {
	done := make(chan series.Scrape, 1)
	go func() { // it stays behind only if a lock of the member is never released
		cluster := rpc.Cluster{Member: d.m.services}
		answer, _ := cluster.GetStatus(ctx, &v1.GetStatusRequest{Stale: true}) // a stale read does not fail
		done <- series.Scrape{Member: series.Member(d.m.metrics()), Status: answer.GetStatus()}
	}()
	select {
	case scrape := <-done:
		return scrape
	case <-time.After(describeWithin):
		return series.Scrape{}
	}
}
