package verify

import (
	"fmt"
	"net/http"
	"testing"

	"roster/internal/verify/plan"
)

// answerEWS answers GetFolder with a response code.
func answerEWS(code string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `<s:Envelope xmlns:s="s" xmlns:m="m"><s:Body><m:GetFolderResponse><m:ResponseMessages><m:GetFolderResponseMessage>`+
			`<m:ResponseCode>%s</m:ResponseCode></m:GetFolderResponseMessage></m:ResponseMessages></m:GetFolderResponse></s:Body></s:Envelope>`, code)
	}
}

func TestExchangePassesOnlyIfTheInboxOpens(t *testing.T) {
	s := newSite(t)
	s.add("good", &node{}, plan.Exchange)
	s.add("only-activesync", &node{ews: http.NotFoundHandler()}, plan.Exchange)
	s.add("no-store", &node{ews: answerEWS("ErrorInternalServerError")}, plan.Exchange)
	s.expect("no-store exchange READ")
}
