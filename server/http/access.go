package http

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"mime"
	"net"
	"net/http"
	"time"

	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"roster/client/identity"
	"roster/proto/hostport"
	"roster/server/trust/accept"
	"roster/server/trust/auth"
)

// sameHost protects a port without TLS against DNS rebinding. A malicious website can
// make a browser on this host send requests to a loopback address. The Host header of
// such a request names that website, so sameHost refuses every host except loopback.
func (c Config) sameHost(next http.Handler) http.Handler {
	if c.TLS != nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host, _, err := net.SplitHostPort(r.Host)
		if err != nil {
			host = r.Host
		}
		if !hostport.IsLoopbackHost(host) {
			refuse(w, http.StatusForbidden, "permission_denied", "WRONG_HOST", "this member has no certificates and answers on loopback only, not as "+host)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// fromOwnPage refuses cross-site requests, which a browser sends with the user's
// certificate or cookie. The other website cannot read the response, but could overload
// the members. Only browsers send Sec-Fetch-Site, so requests without it are allowed.
func fromOwnPage(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if site := r.Header.Get("Sec-Fetch-Site"); site != "" && site != "none" && site != "same-origin" {
			refuse(w, http.StatusForbidden, "permission_denied", "WRONG_SITE", "another website must not use this page")
			return
		}
		next.ServeHTTP(w, r)
	})
}

// onlyJSON accepts only JSON POST requests, to prevent cross-site request forgery. A browser
// sends JSON to another site only after a CORS preflight, which this port refuses.
func onlyJSON(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			w.Header().Set("Allow", http.MethodPost)
			refuse(w, http.StatusMethodNotAllowed, "unimplemented", "METHOD", "call "+r.URL.Path+" with POST and a JSON body, as {}")
			return
		}
		kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
		if err != nil || kind != "application/json" {
			refuse(w, http.StatusUnsupportedMediaType, "invalid_argument", "CONTENT_TYPE", "the Content-Type is not application/json; "+
				"fix: send a JSON object, with curl -H 'Content-Type: application/json'. For a topology, "+topologyFix)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// requireClusterCaller accepts only callers of this cluster. The gRPC server decides what they may
// do.
func (c Config) requireClusterCaller(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		who, err := c.caller(r)
		if err != nil {
			refuse(w, http.StatusUnauthorized, "unauthenticated", "UNAUTHENTICATED", err.Error())
			return
		}
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), callerKey{}, who)))
	})
}

// caller returns the identity of a caller. It is empty if there are no certificates.
func (c Config) caller(r *http.Request) (identity.Identity, error) {
	if c.TLS == nil {
		return identity.Identity{}, nil
	}
	if r.TLS == nil || len(r.TLS.PeerCertificates) == 0 {
		return identity.Identity{}, errors.New("show a certificate of this cluster: import one into the browser, or run `roster ui`; with curl, --cacert ca.pem --cert user.pem --key user-key.pem")
	}
	who, err := identity.FromTLS(*r.TLS)
	if err != nil {
		return identity.Identity{}, err
	}
	if err := identity.CheckRevoked(r.TLS.PeerCertificates[0], c.RevokedAt); err != nil {
		return identity.Identity{}, err
	}
	if who.Cluster != c.ClusterName {
		return identity.Identity{}, fmt.Errorf("%s is of another cluster, this is %q: use a certificate of this cluster", who, c.ClusterName)
	}
	return who, nil
}

// requireRole accepts only callers whose role allows the gRPC method named by call.
// Without certificates, it accepts every caller.
func requireRole(call string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		who := callerIn(r.Context())
		if err := auth.CheckRole(call, who); err != nil && !who.IsZero() {
			writeJSON(w, http.StatusForbidden, bodyOf(status.Convert(err)))
			return
		}
		next.ServeHTTP(w, r)
	})
}

type callerKey struct{}

// callerIn returns the identity that requireClusterCaller found. It is empty without
// certificates, and on the page of `roster ui`.
func callerIn(ctx context.Context) identity.Identity {
	who, _ := ctx.Value(callerKey{}).(identity.Identity)
	return who
}

// callerOf returns the caller's identity and address as metadata for the gRPC server.
func callerOf(ctx context.Context, r *http.Request) metadata.MD {
	sent := metadata.Pairs(auth.AddressKey, r.RemoteAddr)
	if who := callerIn(ctx); !who.IsZero() {
		sent.Set(auth.CallerKey, who.URI())
		sent.Set(auth.CallerSinceKey, r.TLS.PeerCertificates[0].NotBefore.Format(time.RFC3339))
	}
	return sent
}

// markProven marks a connection as authenticated in the accept.Listener when a request
// arrives. It does nothing for a connection without a client certificate.
func markProven(conn net.Conn, state http.ConnState) {
	secure, ok := conn.(*tls.Conn)
	if !ok || state != http.StateActive {
		return
	}
	if who, err := identity.FromTLS(secure.ConnectionState()); err == nil {
		accept.Proven(conn, who.URI(), secure.ConnectionState().PeerCertificates)
	}
}
