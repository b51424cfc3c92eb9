// Package series turns a status into the metrics of a member, for its HTTP port and for `roster debug`. It
// must not know how they are sent. Begin reading at [Of].
package series

import (
	"bytes"
	"fmt"
	"sync"
	"time"

	metrics "github.com/hashicorp/go-metrics/compat"
	raftsink "github.com/hashicorp/go-metrics/compat/prometheus"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/common/expfmt"

	v1 "roster/proto/roster/v1"
)

// Member has the fields of http.MemberMetrics, which describes them.
type Member struct {
	Cluster        string
	Member         string
	Version        string
	Sessions       int
	LeaderChanges  int
	SlowestAnswer  time.Duration
	Identity       string
	CertificateEnd time.Time
}

// Scrape has what the series of the cluster are made of. Status and Load may be nil.
type Scrape struct {
	Member Member
	Status *v1.Status
	Load   *v1.Load
}

// Of returns the series of the cluster, the process and Raft.
func Of(s Scrape) prometheus.Gatherer {
	cluster := prometheus.NewRegistry()
	if s.Status != nil {
		cluster.MustRegister(prometheus.CollectorFunc(func(to chan<- prometheus.Metric) {
			gauges(to).collect(s.Member, s.Status)
			gauges(to).collectLoad(s.Load)
		}))
	}
	return prometheus.Gatherers{cluster, processSeries(), raftSeries()}
}

// Text is like [Of], and returns Prometheus' text format.
func Text(s Scrape) ([]byte, error) {
	families, err := Of(s).Gather()
	if err != nil {
		return nil, fmt.Errorf("gather metrics: %w", err)
	}
	var text bytes.Buffer
	for _, family := range families {
		if _, err := expfmt.MetricFamilyToText(&text, family); err != nil {
			return nil, fmt.Errorf("write metrics: %w", err)
		}
	}
	return text.Bytes(), nil
}

var processSeries = sync.OnceValue(func() *prometheus.Registry {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return registry
})

// raftSeries returns the registry with the Raft library's metrics. The library has one
// global metrics sink, so members in the same process (roster dev) share the registry.
var raftSeries = sync.OnceValue(func() *prometheus.Registry {
	registry := prometheus.NewRegistry()
	sink, err := raftsink.NewPrometheusSinkFrom(raftsink.PrometheusOpts{Registerer: registry})
	if err != nil {
		panic("series: an empty registry refuses a collector: " + err.Error())
	}
	config := metrics.DefaultConfig("")
	config.EnableHostname, config.EnableRuntimeMetrics = false, false
	if _, err := metrics.NewGlobal(config, sink); err != nil {
		panic("series: Raft's metrics take no sink: " + err.Error())
	}
	return registry
})
