package openapi

import (
	"net/http"
	"os"
	"testing"
)

// Otherwise, the tests that use this package would pass with any file.
func TestWhatTheFileDoesNotDescribeIsRefused(t *testing.T) {
	text, err := os.ReadFile("../../../server/http/openapi.json")
	if err != nil {
		t.Fatal(err)
	}
	f := Read(t, text)
	const join, drain = "/roster.v1.ClusterService/JoinMember", "/roster.v1.NodeService/DrainNode"
	if err := f.CheckAnswer(drain, http.StatusNotFound, []byte(`{"code": "not_found", "reason": "X", "message": ""}`)); err != nil {
		t.Error(err)
	}
	if err := f.CheckRequest(join, []byte(`{"member": {"state": "up", "index": 1, "silent_duration": null}}`)); err != nil {
		t.Error(err)
	}
	for name, err := range map[string]error{
		"an unknown key":          f.CheckRequest(join, []byte(`{"member": {"colour": "red"}}`)),
		"a whole name of an enum": f.CheckRequest(join, []byte(`{"member": {"state": "MEMBER_STATE_UP"}}`)),
		"a number in quotes":      f.CheckRequest(join, []byte(`{"member": {"index": "1"}}`)),
		"null for a string":       f.CheckRequest(join, []byte(`{"member": {"id": null}}`)),
		"no duration":             f.CheckRequest(drain, []byte(`{"timeout": "soon"}`)),
		"no time":                 f.CheckRequest("/roster.v1.EventService/ListEvents", []byte(`{"start_time": "today"}`)),
		"an answer without keys":  f.CheckAnswer(drain, http.StatusOK, []byte(`{}`)),
		"an error without reason": f.CheckAnswer(drain, http.StatusNotFound, []byte(`{"code": "not_found", "message": ""}`)),
		"a wrapped line":          f.CheckAnswer("/roster.v1.NodeService/WatchNodes", http.StatusOK, []byte(`{"result": {}}`)),
	} {
		if err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}
