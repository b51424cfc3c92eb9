package jsonapi

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/google/uuid"

	"roster/client/identity"
	"roster/integration/rig/cluster"
	"roster/integration/rig/openapi"
)

const callPrefix = "/roster.v1."

type object = map[string]any

// answer is one answer, or one line of a stream.
type answer struct {
	status int
	body   object
}

// at returns the value at a path such as "nodes.0.id", or nil.
func (a answer) at(path string) any {
	var value any = a.body
	for step := range strings.SplitSeq(path, ".") {
		switch parent := value.(type) {
		case object:
			value = parent[step]
		case []any:
			i, err := strconv.Atoi(step)
			if err != nil || i >= len(parent) {
				return nil
			}
			value = parent[i]
		default:
			return nil
		}
	}
	return value
}

// has reports whether the value at a path is there, and is not the empty value of its type.
func (a answer) has(path string) bool {
	switch fmt.Sprint(a.at(path)) {
	case "<nil>", "", "0", "false", "[]", "map[]":
		return false
	}
	return true
}

// caller calls the members' HTTP ports. It checks each request and each answer against the file
// that they serve.
type caller struct {
	*cluster.Cluster
	t     *testing.T
	file  *openapi.File
	admin *http.Client

	mu        sync.Mutex
	succeeded map[string]bool // by path
	statuses  map[int]int     // how many answers and lines had each status
}

func newCaller(t *testing.T, members *cluster.Cluster) *caller {
	c := &caller{Cluster: members, t: t, succeeded: map[string]bool{}, statuses: map[int]int{}}
	c.admin = c.clientWith(c.tlsOf(c.Admin()))
	response, err := c.admin.Get(c.url() + "/openapi.json")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	c.file = openapi.Read(t, text)
	return c
}

func (c *caller) tlsOf(files identity.Files) *tls.Config {
	config, err := identity.ClientTLS(files, c.Name)
	if err != nil {
		c.t.Fatal(err)
	}
	return config
}

func (c *caller) clientWith(config *tls.Config) *http.Client {
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: config}, Timeout: 2 * bound}
	c.t.Cleanup(client.CloseIdleConnections)
	return client
}

// url returns the port of the first member that runs.
func (c *caller) url() string {
	for _, m := range c.Members {
		if m.Running() {
			return "https://" + m.HTTPAddress
		}
	}
	panic("no member runs")
}

// encode returns the JSON of a request, with a request id if the call has one.
func (c *caller) encode(call string, request object) []byte {
	c.t.Helper()
	whole := object{}
	schema := c.file.Paths.Value(callPrefix + call).Post.RequestBody.Value.Content.Get("application/json").Schema
	if schema.Value.Properties["request_id"] != nil {
		whole["request_id"] = uuid.NewString()
	}
	maps.Copy(whole, request)
	body, err := json.Marshal(whole)
	if err == nil {
		err = c.file.CheckRequest(callPrefix+call, body)
	}
	if err != nil {
		c.t.Fatalf("the request of %s: %v", call, err)
	}
	return body
}

// send makes a call, and passes its answer or each of its lines to more, until that returns false.
func (c *caller) send(ctx context.Context, client *http.Client, call string, body []byte, more func(answer) bool) error {
	path := callPrefix + call
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url()+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if kind := response.Header.Get("Content-Type"); kind != "application/json" {
		c.t.Errorf("%s answers with %q", call, kind)
	}
	if response.StatusCode != http.StatusOK || !c.file.Streams(path) {
		text, err := io.ReadAll(response.Body)
		if err == nil {
			more(c.check(path, response.StatusCode, text))
		}
		return err
	}
	for lines := bufio.NewReader(response.Body); ; {
		line, err := lines.ReadBytes('\n')
		if err != nil || !more(c.check(path, response.StatusCode, line)) {
			return err
		}
	}
}

func (c *caller) check(path string, status int, text []byte) answer {
	if err := c.file.CheckAnswer(path, status, text); err != nil {
		c.t.Errorf("%s, HTTP %d: %v", path, status, err)
	}
	c.mu.Lock()
	c.statuses[status]++
	c.mu.Unlock()
	a := answer{status: status}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	_ = decoder.Decode(&a.body) // CheckAnswer has reported wrong JSON
	return a
}

// first returns the answer of a call, or the first line of a stream.
func (c *caller) first(client *http.Client, call string, body []byte) (a answer, err error) {
	err = c.send(c.t.Context(), client, call, body, func(got answer) bool {
		a = got
		return false
	})
	return a, err
}

// until repeats a call until it succeeds, and its answer meets a condition.
func (c *caller) until(call string, request object, what string, met func(answer) bool) (a answer) {
	c.t.Helper()
	body := c.encode(call, request)
	cluster.Until(c.t, bound, call+" "+what, func() (err error) {
		if a, err = c.first(c.admin, call, body); err != nil {
			return err
		}
		if a.status != http.StatusOK || a.has("error.code") || !met(a) {
			body = c.encode(call, request) // the old request id would get the same refusal
			return fmt.Errorf("HTTP %d: %v", a.status, a.body)
		}
		return nil
	})
	c.succeeded[callPrefix+call] = true
	return a
}

// call repeats a call until its answer has a value at each path.
func (c *caller) call(call string, request object, paths ...string) answer {
	c.t.Helper()
	return c.until(call, request, fmt.Sprint("has ", paths), func(a answer) bool {
		for _, path := range paths {
			if !a.has(path) {
				return false
			}
		}
		return true
	})
}

// await repeats a call until its answer has this value at a path.
func (c *caller) await(call string, request object, path string, want any) answer {
	c.t.Helper()
	return c.until(call, request, fmt.Sprint("has ", want, " at ", path), func(a answer) bool { return a.at(path) == want })
}

// refused fails the test unless a call is refused with this status and reason.
func (c *caller) refused(client *http.Client, call string, body []byte, status int, reason string) {
	c.t.Helper()
	a, err := c.first(client, call, body)
	if err != nil || a.status != status || a.at("reason") != reason {
		c.t.Errorf("%s %s: HTTP %d, %v, %v, want %d and %s", call, body, a.status, a.body, err, status, reason)
	}
}
