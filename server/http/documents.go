package http

import (
	_ "embed"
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

// document serves a static file. The file must contain no cluster data.
func document(contentType string, content []byte) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", contentType)
		_, _ = w.Write(content) // it fails only if the caller has gone
	}
}

// healthz reports that the process answers.
func healthz(w http.ResponseWriter, _ *http.Request) { writeText(w, http.StatusOK, "ok") }

// readyz reports whether the member knows a leader. It is meant for load balancers in
// front of the HTTP port. Never restart a member because readyz fails: a member without a
// leader is still needed for the election.
func (c Config) readyz(w http.ResponseWriter, _ *http.Request) {
	if why := c.Ready(); why != "" {
		writeText(w, http.StatusServiceUnavailable, why)
		return
	}
	writeText(w, http.StatusOK, "ok")
}

func writeText(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write([]byte(text + "\n")) // it fails only if the caller has gone
}
