package faults

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"testing"

	"roster/client/identity"
	"roster/integration/rig/load"
)

// fleetVariable has the configuration of a process that only runs a fleet of agents.
const fleetVariable = "ROSTER_FAULTS_FLEET"

type fleetConfig struct {
	Members []string
	Agents  int
	// Authority is the folder of the authority that issues their certificates.
	Authority string
	Sources   []string
}

// startFleet runs agents in their own process until the test ends. In the process of the
// test, thousands of handshakes would delay the calls whose times the test measures.
func startFleet(t *testing.T, config fleetConfig) {
	t.Helper()
	text, err := json.Marshal(config)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), fleetVariable+"="+string(text))
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // it has nothing to save
		_ = cmd.Wait()         // it was killed
	})
}

// runFleet runs a fleet until the process is killed.
func runFleet(text string) {
	var config fleetConfig
	err := json.Unmarshal([]byte(text), &config)
	if err == nil {
		var ca *identity.Authority
		if ca, err = identity.LoadAuthority(config.Authority); err == nil {
			load.NewFleet(config.Members, config.Agents, load.Network{TLS: agentTLS(ca), Sources: config.Sources})
			select {}
		}
	}
	fmt.Fprintln(os.Stderr, "run agents:", err)
	os.Exit(1)
}

// agentTLS returns a function that creates certificates for agents.
func agentTLS(ca *identity.Authority) func(node string) *tls.Config {
	return func(node string) *tls.Config {
		var pair tls.Certificate
		issued, err := ca.Issue(identity.Agent, node, identity.Issue{})
		if err == nil {
			pair, err = tls.X509KeyPair(issued.CertPEM, issued.KeyPEM)
		}
		if err != nil {
			panic(err) // this process has no test that could fail
		}
		// Only the members check certificates here.
		return &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{pair}, ServerName: identity.AgentServerName, InsecureSkipVerify: true}
	}
}
