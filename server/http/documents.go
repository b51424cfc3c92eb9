package http

import (
	"cmp"
	_ "embed"
	"fmt"
	"net/http"
)

// openAPIDocument describes the JSON API.
//
//go:embed gateway/roster.swagger.json
var openAPIDocument []byte

// alertRules are the alerting rules for Prometheus. They use the terms of `roster status`.
//
//go:embed alerts.rules.yaml
var alertRules []byte

// grafanaDashboard is a dashboard for Grafana.
//
//go:embed grafana.json
var grafanaDashboard []byte

const plainText = "text/plain; charset=utf-8"

// document serves a static file. The file must contain no cluster data.
func document(contentType string, content []byte) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", contentType)
		_, _ = w.Write(content) // it fails only if the caller has gone
	}
}

// readyz reports whether the member knows a leader. It is meant for load balancers in
// front of the HTTP port. Never restart a member because readyz fails: a member without a
// leader is still needed for the election.
func (c Config) readyz(w http.ResponseWriter, _ *http.Request) {
	why := c.Ready()
	w.Header().Set("Content-Type", plainText)
	if why != "" {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	_, _ = fmt.Fprintln(w, cmp.Or(why, "ok")) // it fails only if the caller has gone
}
