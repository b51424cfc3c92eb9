package http

import (
	"cmp"
	"embed"
	_ "embed"
	"fmt"
	"io/fs"
	"net/http"

	"google.golang.org/grpc"

	v1 "roster/proto/roster/v1"
)

// pageFiles are the static files of the web page. They contain no cluster data.
//
//go:embed page
var pageFiles embed.FS

// Page returns the web page and the API that it calls, without the other paths of a
// member's port. `roster ui` serves it on the operator's own machine. The caller of Page
// must decide who may use it: every request has the rights of api.
func Page(api grpc.ClientConnInterface) (http.Handler, error) {
	mux := http.NewServeMux()
	err := routePage(mux, api, func(next http.Handler) http.Handler { return next })
	return withDeadlines(mux), err
}

// routePage adds the page, its live status and the API to mux. allow wraps every handler that
// returns data of the cluster.
func routePage(mux *http.ServeMux, api grpc.ClientConnInterface, allow func(http.Handler) http.Handler) error {
	calls, err := gatewayTo(api)
	if err != nil {
		return err
	}
	// The folder is part of the program, so it can be read.
	files, _ := fs.Sub(pageFiles, "page")
	names, _ := fs.Glob(files, "*")
	serve := withPolicy(http.FileServerFS(files))
	for _, name := range names {
		mux.Handle("GET /"+name, serve)
	}
	mux.Handle("GET /{$}", serve)
	mux.Handle("GET /live", fromOwnPage(allow(requireRole(v1.ClusterService_GetStatus_FullMethodName, &liveHandler{reader: newStatusReader(api)}))))
	mux.Handle("/", notFoundUnlessCall(allow(onlyJSON(readBodyFirst(noKeysInQuery(calls))))))
	return nil
}

// withPolicy sets a Content Security Policy that allows only the page's own script and
// style files. So text that a node reports can never run as a script.
func withPolicy(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		header := w.Header()
		header.Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
		header.Set("X-Content-Type-Options", "nosniff")
		header.Set("Referrer-Policy", "no-referrer")
		header.Set("Cache-Control", "no-cache") // the files change when the member is upgraded
		next.ServeHTTP(w, r)
	})
}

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
