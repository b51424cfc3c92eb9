package http

import (
	"context"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"
	"google.golang.org/grpc/metadata"

	"roster/client"
	v1 "roster/proto/roster/v1"
	"roster/server/http/series"
)

// MemberMetrics are the metrics of one member that the cluster's status lacks.
type MemberMetrics struct {
	// Cluster is the name of the cluster. A member knows it before it has any state.
	Cluster string
	Member  string
	Version string
	// Sessions is how many agents are connected to this member.
	Sessions int
	// LeaderChanges counts leader changes in the last ten minutes. SlowestAnswer is the
	// longest pause between two answers of a follower to this member in that time.
	LeaderChanges int
	SlowestAnswer time.Duration
	// Identity and CertificateEnd are the identity and expiry time of this member's
	// certificate. CertificateEnd is zero if the member has no certificate.
	Identity       string
	CertificateEnd time.Time
}

// metrics serves the series of the cluster, the process and Raft. The values of the cluster
// are those of GetStatus, so metrics and `roster status` always say the same. They are this member's
// own, also while it catches up: the series `roster_current` says so.
func (c Config) metrics() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), answerWithin)
		defer cancel()
		ctx = metadata.NewOutgoingContext(ctx, metadata.Join(callerOf(ctx, r), metadata.Pairs(client.OwnStateKey, "true")))
		answer, err := v1.NewClusterServiceClient(c.API).GetStatus(ctx, &v1.GetStatusRequest{})
		if err != nil {
			writeError(ctx, nil, nil, w, r, err)
			return
		}
		scrape := series.Scrape{Member: series.Member(c.Collect()), Status: answer.GetStatus(), Load: c.loadOf(ctx, answer.GetStatus())}
		promhttp.HandlerFor(series.Of(scrape), promhttp.HandlerOpts{}).ServeHTTP(w, r)
	})
}

// loadOf returns the load if this member leads, and otherwise nil. So a sum over all members counts
// it once.
func (c Config) loadOf(ctx context.Context, s *v1.Status) *v1.Load {
	if !series.Leads(s) {
		return nil
	}
	answer, _ := v1.NewLoadServiceClient(c.API).ListLoad(ctx, &v1.ListLoadRequest{}) // without it, the load has no series
	return answer.GetLoad()
}
