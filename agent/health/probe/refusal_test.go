package probe

import (
	"net/http"
	"testing"
)

func TestOnlyAnErrorAboutTLSShowsThatAPortRefusesPlainHTTP(t *testing.T) {
	for _, c := range []struct {
		status  int
		body    string
		refuses bool
	}{
		{http.StatusBadRequest, "this port needs HTTPS", true},
		{http.StatusInternalServerError, "Fatal error: Error negotiating TLS", true}, // Cyrus
		{http.StatusInternalServerError, "the database is down", false},
		{http.StatusBadRequest, "no such method", false},
	} {
		answer := &Answer{Response: &http.Response{StatusCode: c.status}, Content: []byte(c.body)}
		if refusesPlain(answer, true) != c.refuses {
			t.Errorf("%+v", c)
		}
	}
}
