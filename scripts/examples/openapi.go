//go:build ignore

// This program calls Roster with a client that oapi-codegen has made from /openapi.json. It reads
// the status, applies a topology, and drains a node. docs/reference/api.md#http says how to make
// client.go. Put both files into a new module, and run this beside ca.pem and certificate.pem:
//
//	go mod init example && go mod tidy
//	go run client.go openapi.go https://m1.example.org:7402 topology.yaml mail-1
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"time"
)

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: URL TOPOLOGY-FILE NODE")
	}
	if err := run(context.Background(), os.Args[1], os.Args[2], os.Args[3]); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, url, file, node string) error {
	source, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	roster, err := connect(url)
	if err != nil {
		return err
	}

	status, err := roster.ClusterServiceGetStatusWithResponse(ctx, V1GetStatusRequest{})
	if err != nil {
		return err
	}
	if status.JSON200 == nil {
		return refusal(status.JSONDefault)
	}
	fmt.Printf("status: %s, %d nodes\n", status.JSON200.Status.State, len(status.JSON200.Status.Nodes))

	applied, err := roster.TopologyServiceApplyTopologyWithResponse(ctx, V1ApplyTopologyRequest{Source: new(string(source))})
	if err != nil {
		return err
	}
	if applied.JSON200 == nil {
		return refusal(applied.JSONDefault)
	}
	fmt.Printf("revision: %d\n", applied.JSON200.Revision)

	drained, err := roster.NodeServiceDrainNodeWithResponse(ctx, V1DrainNodeRequest{Id: &node, Timeout: new("10m")})
	if err != nil {
		return err
	}
	if drained.JSON200 == nil {
		return refusal(drained.JSONDefault)
	}
	fmt.Printf("draining: %s\n", node)
	return nil
}

// connect returns a client with the files of "roster user create".
func connect(url string) (*ClientWithResponses, error) {
	certificate, err := tls.LoadX509KeyPair("certificate.pem", "certificate.pem")
	if err != nil {
		return nil, err
	}
	authority, err := os.ReadFile("ca.pem")
	if err != nil {
		return nil, err
	}
	config := &tls.Config{Certificates: []tls.Certificate{certificate}, RootCAs: x509.NewCertPool()}
	if !config.RootCAs.AppendCertsFromPEM(authority) {
		return nil, errors.New("ca.pem has no certificate")
	}
	transport := &http.Transport{TLSClientConfig: config}
	return NewClientWithResponses(url, WithHTTPClient(&http.Client{Transport: transport, Timeout: time.Minute}))
}

// refusal returns the error of a call that a member has refused.
func refusal(e *RosterError) error {
	if e == nil {
		return errors.New("the answer is not JSON; fix: use the port of --http-listen")
	}
	return fmt.Errorf("%s: %s", e.Reason, e.Message)
}
