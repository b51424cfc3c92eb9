package mailbox

import (
	"encoding/json"
	"net/http"
)

const (
	jmapCore = "urn:ietf:params:jmap:core"
	jmapMail = "urn:ietf:params:jmap:mail"
	// jmapAccount and jmapInbox are the ids of the only account and its only folder.
	jmapAccount, jmapInbox = "a", "inbox"
	maxCalls               = 16
)

type object = map[string]any

// jmap serves as much of RFC 8620 and RFC 8621 as `roster verify` uses.
func (s *Server) jmap() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/.well-known/jmap", http.RedirectHandler("/jmap", http.StatusMovedPermanently))
	mux.Handle("/jmap", withLogin(s.withStore(serveSession)))
	mux.Handle("/jmap/session", withLogin(s.withStore(serveSession)))
	mux.Handle("POST /jmap/api", withLogin(s.withStore(serveCalls)))
	return mux
}

// withLogin answers a request without credentials, such as a probe. That needs no store.
func withLogin(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "" {
			askForLogin(w)
			return
		}
		next(w, r)
	}
}

func serveSession(w http.ResponseWriter, _ *http.Request, _ *Store) {
	writeJSON(w, object{
		"capabilities":    object{jmapCore: object{"maxCallsInRequest": maxCalls}, jmapMail: object{}},
		"accounts":        object{jmapAccount: object{"name": User}},
		"primaryAccounts": object{jmapMail: jmapAccount},
		"username":        User,
		"apiUrl":          "/jmap/api",
		"state":           "0",
	})
}

// call is one call of a method.
type call struct {
	method, id string
	arguments  arguments
}

func (c *call) UnmarshalJSON(text []byte) error {
	return json.Unmarshal(text, &[3]any{&c.method, &c.arguments, &c.id})
}

func serveCalls(w http.ResponseWriter, r *http.Request, store *Store) {
	var request struct{ MethodCalls []call }
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxMessageSize)).Decode(&request)
	if err != nil || len(request.MethodCalls) > maxCalls {
		http.Error(w, "this is not a JMAP request, or it is too large", http.StatusBadRequest)
		return
	}
	responses := [][]any{}
	for _, c := range request.MethodCalls {
		if result, err := c.run(store); err != nil {
			responses = append(responses, []any{"error", object{"type": err.Error()}, c.id})
		} else {
			responses = append(responses, []any{c.method, result, c.id})
		}
	}
	writeJSON(w, object{"methodResponses": responses, "sessionState": "0"})
}

func writeJSON(w http.ResponseWriter, answer object) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(answer) // the client may be gone
}
