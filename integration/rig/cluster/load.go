package cluster

import (
	"fmt"
	"time"

	"roster/integration/rig/await"
)

// Load is the part of `roster top -o json` that tests read.
type Load struct {
	Services []struct {
		Service string
		Series  []struct {
			Metric string
			Value  *float64
		}
	}
	NodesWithoutFigures []string `json:"nodes_without_figures"`
}

func (l *Load) total(service, metric string) *float64 {
	for _, s := range l.Services {
		for _, series := range s.Series {
			if s.Service == service && series.Metric == metric {
				return series.Value
			}
		}
	}
	return nil
}

// Within returns an error unless a total is known, and between two values.
func (l *Load) Within(service, metric string, least, most float64) error {
	switch total := l.total(service, metric); {
	case total == nil:
		return fmt.Errorf("%s of %s is unknown", metric, service)
	case *total < least || *total > most:
		return fmt.Errorf("%s of %s is %v, want %v to %v", metric, service, *total, least, most)
	}
	return nil
}

// Unknown returns an error if a total has a value.
func (l *Load) Unknown(service, metric string) error {
	if total := l.total(service, metric); total != nil {
		return fmt.Errorf("%s of %s is %v, want none", metric, service, *total)
	}
	return nil
}

// UntilLoad waits until the load fulfils a condition.
func (c *Cluster) UntilLoad(bound time.Duration, what string, condition func(*Load) error) {
	c.t.Helper()
	await.Within(c.t, bound, 250*time.Millisecond, what, func() error {
		load := &Load{}
		if err := c.JSON(load, "top"); err != nil {
			return err
		}
		return condition(load)
	})
}
