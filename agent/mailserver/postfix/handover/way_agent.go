package handover

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"roster/agent/watch/queue"
	"roster/internal/diagnosis"
)

const (
	connectWithin = 10 * time.Second
	// askWithin is the longest time for a question to the target.
	askWithin = time.Minute
)

// The paths of an Entry. The body of each request is an offer in one line of JSON. For pathTake,
// the content follows.
const (
	pathProve = "/v1/prove"
	pathCheck = "/v1/check"
	pathTake  = "/v1/take"
	pathTook  = "/v1/took"
)

var (
	errNoConnection = errors.New("there is no connection")
	errNewKey       = errors.New("the agents do not have each other's keys yet; that takes a few seconds after a restart")
)

// answer is the body of each response of an Entry. An empty one means yes.
type answer struct {
	Stay  *Stay  `json:"stay,omitempty"`
	Error string `json:"error,omitempty"`
	// Taken means that the target has the message. Unknown means that it may have it.
	Taken   bool `json:"taken,omitempty"`
	Unknown bool `json:"unknown,omitempty"`
	// Receipts is the id of the target's receipts.
	Receipts string `json:"receipts"`
	// Compares is always true. A source of 0.5.0 sends offer.Deliveries only to a target that says so.
	Compares bool `json:"compares,omitempty"`
}

func (a answer) err() error {
	switch {
	case a.Stay != nil:
		return a.Stay
	case a.Error != "":
		return errors.New("the target says: " + a.Error)
	}
	return nil
}

// agentWay leads to the Entry of another agent.
type agentWay struct {
	address string
	client  *http.Client
	// proof is the answer to prove.
	proof answer
}

func newAgentWay(dial dialFunc, own *Key, other, address string) *agentWay {
	return &agentWay{address: address, client: &http.Client{Transport: &http.Transport{
		DialContext: dial, TLSHandshakeTimeout: connectWithin,
		TLSClientConfig:     own.config(func(key string) bool { return key == other }),
		MaxIdleConnsPerHost: 8, ExpectContinueTimeout: askWithin,
	}}}
}

func (w *agentWay) post(ctx context.Context, path string, o offer, content io.Reader) (a answer, err error) {
	line, err := json.Marshal(o)
	if err != nil {
		return a, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+w.address+path, io.MultiReader(bytes.NewReader(append(line, '\n')), content))
	if err != nil {
		return a, err
	}
	// An entry that closes finishes the requests that it has begun to read. Others then send nothing.
	request.Header.Set("Expect", "100-continue")
	response, err := w.client.Do(request)
	if failed := new(url.Error); errors.As(err, &failed) {
		return a, fmt.Errorf("%w at %s: %w", queue.ErrNoAnswer, w.address, failed.Err)
	} else if err != nil {
		return a, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return a, fmt.Errorf("the target's agent at %s answers %s", w.address, response.Status)
	}
	return a, json.NewDecoder(io.LimitReader(response.Body, 1<<16)).Decode(&a)
}

// ask sends a request without content.
func (w *agentWay) ask(ctx context.Context, path string, o offer) (answer, error) {
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	return w.post(ctx, path, o, strings.NewReader(""))
}

func (w *agentWay) prove(ctx context.Context) error {
	a, err := w.ask(ctx, pathProve, offer{})
	failed := new(net.OpError)
	switch errors.As(err, &failed); {
	case err == nil:
		w.proof = a
		return a.err()
	case failed.Op == "dial":
		return diagnosis.Errorf("%w: %w; fix: open that TCP port for this node, and repeat the move", errNoConnection, err)
	case failed.Op == "remote error" || errors.Is(err, errOtherKey): // one side has ended the TLS handshake
		return fmt.Errorf("%w (%s)", errNewKey, err.Error()) // the port answers, so this is not queue.ErrNoAnswer
	}
	return err
}

func (w *agentWay) check(ctx context.Context, o offer) error {
	a, err := w.ask(ctx, pathCheck, o)
	if err != nil {
		return err
	}
	return a.err()
}

func (w *agentWay) take(ctx context.Context, o offer, content io.Reader) (bool, error) {
	a, err := w.post(ctx, pathTake, o, content)
	if err != nil || a.Taken {
		return err == nil, err
	}
	if err := a.err(); err != nil {
		return !a.Unknown, err
	}
	return false, errors.New("the target gave no result")
}

func (w *agentWay) took(ctx context.Context, receipt string) (bool, error) {
	a, err := w.ask(ctx, pathTook, offer{Receipt: receipt})
	if err != nil {
		return false, err
	}
	return a.Taken, a.err()
}

func (w *agentWay) receiptsID() string { return w.proof.Receipts }

func (w *agentWay) close() { w.client.CloseIdleConnections() }
