package fakestalwart

import (
	"crypto/rand"
	"encoding/xml"
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// isExchange reports whether the process answers the first part of a path as Exchange.
func (p *Process) isExchange(top string) bool {
	return p.config().exchange && slices.Contains([]string{"ews", "mapi", "oab", "microsoft-server-activesync"}, strings.ToLower(top))
}

// exchange serves OPTIONS of ActiveSync, and GetFolder, Subscribe and GetEvents of EWS.
func (s *session) exchange(w http.ResponseWriter, r *http.Request) {
	if _, ok := s.httpLogin(w, r); !ok {
		return
	}
	if r.Method == http.MethodOptions {
		w.Header().Set("MS-ASProtocolVersions", "14.1,16.1")
		return
	}
	var request struct {
		Body struct {
			Operation struct {
				XMLName      xml.Name
				Subscription string `xml:"SubscriptionId"`
			} `xml:",any"`
		}
	}
	if xml.NewDecoder(r.Body).Decode(&request) != nil {
		problem(w, http.StatusBadRequest)
		return
	}
	operation, code, result := request.Body.Operation, "NoError", ""
	switch operation.XMLName.Local {
	case "GetFolder":
	case "Subscribe":
		id := rand.Text()
		s.p.subscribed.Store(id, true)
		result = "<SubscriptionId>" + id + "</SubscriptionId><Watermark>AA==</Watermark>"
	case "GetEvents":
		if _, known := s.p.subscribed.Load(operation.Subscription); !known {
			code = "ErrorSubscriptionNotFound"
		}
	default:
		code = "ErrorInvalidRequest"
	}
	w.Header().Set("Content-Type", "text/xml; charset=utf-8")
	fmt.Fprintf(w, "<Envelope><Body><%[1]sResponse><ResponseMessages><%[1]sResponseMessage><ResponseCode>%s</ResponseCode>%s"+
		"</%[1]sResponseMessage></ResponseMessages></%[1]sResponse></Body></Envelope>", operation.XMLName.Local, code, result)
}
