package http

import (
	"encoding/json"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
)

func TestABadRequestIsAnsweredWithThePlaceAndTheFix(t *testing.T) {
	p := open(t)
	for name, c := range map[string]struct {
		call, body string
		code       int
		place, fix string
	}{
		"a duration as a number": {"NodeService/DrainNode", `{"timeout": 30}`, 400, "timeout", `"30s"`},
		"no duration at all":     {"NodeService/DrainNode", `{"timeout": "soon"}`, 400, "timeout", `"1h30m"`},
		"days":                   {"NodeService/DrainNode", `{"timeout": "2d"}`, 400, "timeout", `"48h"`},
		"a day as a time":        {"EventService/ListEvents", `{"start_time": "2030-01-31"}`, 400, "start_time", "T12:00:00Z"},
		"UTF-16 without a mark":  {"ClusterService/GetStatus", "{\x00}\x00", 400, "column 2", "UTF-8"},
		"Latin-1":                {"NodeService/GetNode", "{\"id\": \"\xe4\"}", 400, "body", "UTF-8"},
		"only a line break":      {"ClusterService/GetStatus", "\n", 400, "empty", "{}"},
		"base64 with a blank":    {"TopologyService/ApplyTopology", `{"source": "bmFtZTog eAo="}`, 400, "source", "base64 -w0"},
		"base64 that is cut":     {"TopologyService/ApplyTopology", `{"source": "base64:bmFtZ"}`, 400, "source", "base64 -w0"},
		"a source as an object":  {"TopologyService/ApplyTopology", `{"source": {"name": "x"}}`, 400, "source", "one string"},
		"a topology as the body": {"TopologyService/ApplyTopology", "name: x\n", 400, "body", "jq -Rs"},
		"a list as the body":     {"NodeService/GetNode", `["node-1"]`, 400, "not an object", "id"},
		"a comma too many":       {"NodeService/GetNode", "{\n \"id\": \"a\",\n}", 400, "line 3, column 1", "comma"},
		"two objects":            {"NodeService/GetNode", `{} {}`, 400, "column 4", "one complete object"},
		"a misspelt key":         {"NodeService/CordonNode", `{"request_di": "a"}`, 400, "request_di", `"request_id"`},
		"an unknown key":         {"NodeService/GetNode", `{"colour": "a"}`, 400, "colour", "stale"},
		"a key twice":            {"NodeService/CordonNode", `{"request_id": "a", "requestId": "b"}`, 400, "requestId", "remove"},
		"a boolean in quotes":    {"NodeService/GetNode", `{"stale": "true"}`, 400, "stale", "without quotes"},
		"a negative number":      {"NodeService/CordonNode", `{"expected_generation": -1}`, 400, "expected_generation", "sign"},
		"one, not a list":        {"WhatIfService/Simulate", `{"fail": "node-3"}`, 400, "fail", `["node-3"]`},
		"null in a list":         {"WhatIfService/Simulate", `{"fail": ["a", null]}`, 400, "fail[1]", "quotes"},
		"deep inside":            {"NodeService/UpdateNodes", `{"updates": [{}, {"set_labels": {"rack": 1}}]}`, 400, `updates[1].set_labels["rack"]`, "quotes"},
		"an enum in capitals":    {"AuthorityService/CreateToken", `{"kind": "AGENT"}`, 400, "kind", `write "agent"`},
		"no word of an enum":     {"AuthorityService/CreateToken", `{"kind": "x"}`, 400, "kind", `"member"`},
		"a key in the query":     {"NodeService/GetNode?id=a", `{}`, 400, "id", "body"},
		"a misspelt call":        {"NodeService/GetNod", `{}`, 404, "GetNod", "NodeService/GetNode"},
		"too much":               {"NodeService/GetNode", strings.Repeat(" ", maxBody+1), 400, "4 MiB", "less"},
	} {
		t.Run(name, func(t *testing.T) {
			code, body := p.call(t, "POST", callPrefix+c.call, asJSON, c.body)
			var problem problemBody
			if err := json.Unmarshal([]byte(body), &problem); err != nil {
				t.Fatal(body, err)
			}
			fault, fix, _ := strings.Cut(problem.Message, "; fix: ")
			if code != c.code || !strings.Contains(fault, c.place) || !strings.Contains(fix, c.fix) {
				t.Errorf("%d %s", code, problem.Message)
			}
		})
	}
}

func TestABodyMayBeginWithAByteOrderMark(t *testing.T) {
	p := open(t)
	for _, body := range []string{"\ufeff{}", "\xff\xfe{\x00}\x00"} {
		if code, answer := p.call(t, "POST", callPrefix+"ClusterService/GetStatus", asJSON, body); code != 200 {
			t.Errorf("%q: %d %s", body, code, answer)
		}
	}
}

func TestTheErrorOfAStreamHasTheKeysOfOtherErrors(t *testing.T) {
	text, err := marshaler{}.Marshal(map[string]proto.Message{"error": status.New(codes.OutOfRange, "gone").Proto()})
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{"code": `"out_of_range"`, "message": `"gone"`, "error.code": "11"} {
		if got := at(t, string(text), path); got != want {
			t.Errorf("%s is %s in %s", path, got, text)
		}
	}
}

func FuzzEveryRefusedBodyHasAFix(f *testing.F) {
	for _, seed := range []string{
		``, `{`, `{"updates": [{"id": 1}]}`, `{"updates": [{"set_labels": {"a": "b", "a": "c"}}]}`, `{"updates": null, "x": {}}`,
		`{"round": {"results": [{"step": "login", "duration": "1m"}]}}`, `{"kind": 1, "secret_hash": "abcd", "lifetime": "60s"}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		for _, request := range []proto.Message{&v1.UpdateNodesRequest{}, &v1.ReportVerifierRequest{}, &v1.CreateTokenRequest{}} {
			released := proto.Clone(request)
			err := marshaler{}.Unmarshal(body, request)
			if err != nil && !strings.Contains(err.Error(), "; fix: ") {
				t.Errorf("no fix: %v", err)
			}
			if protojson.Unmarshal(body, released) == nil && (err != nil || !proto.Equal(request, released)) {
				t.Errorf("read as %v, %v, but releases read %v", request, err, released)
			}
		}
	})
}

func TestAKeyInTheQueryIsIgnoredIfTheAnswerIsRightWithoutIt(t *testing.T) {
	p := open(t)
	for _, c := range []struct{ call, query, body string }{
		{"ClusterService/GetStatus", "?stale=true", `{}`},
		{"NodeService/ListNodes", "?pageSize=1", `{}`},
		{"NodeService/GetNode", "?id=a", `{"id": "a"}`},
	} {
		want, _ := p.call(t, "POST", callPrefix+c.call, asJSON, c.body)
		if code, body := p.call(t, "POST", callPrefix+c.call+c.query, asJSON, c.body); code != want || code == 400 {
			t.Errorf("%s%s: %d %s", c.call, c.query, code, body)
		}
	}
}
