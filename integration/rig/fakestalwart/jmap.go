package fakestalwart

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// jmap serves the session object and the calls, which include management.
func (s *session) jmap(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.URL.Path, "/jmap/session") {
		_, _, given := r.BasicAuth()
		answer := map[string]any{"capabilities": map[string]any{"urn:ietf:params:jmap:core": map[string]any{}, "urn:ietf:params:jmap:mail": map[string]any{},
			"urn:ietf:params:jmap:sieve": map[string]any{"implementation": "Stalwart v1.0.0"}}, // in every version
			"accounts": map[string]any{}, "primaryAccounts": map[string]any{}, "apiUrl": "/jmap/"}
		if given {
			user, ok := s.httpLogin(w, r)
			if !ok {
				return
			}
			answer["username"] = user.Name
			answer["accounts"] = map[string]any{user.ID: map[string]any{"name": user.Name, "isPersonal": true}}
			answer["primaryAccounts"] = map[string]string{"urn:ietf:params:jmap:core": user.ID, "urn:ietf:params:jmap:mail": user.ID}
		}
		writeJSON(w, answer)
		return
	}
	user, ok := s.httpLogin(w, r)
	if !ok {
		return
	}
	switch {
	case strings.HasPrefix(r.URL.Path, "/jmap/upload/"):
		s.p.upload(w, r)
	case strings.HasPrefix(r.URL.Path, "/jmap/download/"):
		s.p.download(w, r)
	default:
		s.jmapCalls(w, r, user)
	}
}

func (s *session) jmapCalls(w http.ResponseWriter, r *http.Request, user account) {
	var request struct {
		MethodCalls [][3]json.RawMessage `json:"methodCalls"`
	}
	if json.NewDecoder(r.Body).Decode(&request) != nil {
		problem(w, http.StatusBadRequest)
		return
	}
	if s.p.has(OutOfMemory) {
		w.Header().Set("Retry-After", "5")
		problem(w, http.StatusServiceUnavailable)
		return
	}
	responses := [][3]any{}
	var references []string // pairs of "#name" and the id of what an earlier call created as name
	for _, call := range request.MethodCalls {
		call[1] = json.RawMessage(strings.NewReplacer(references...).Replace(string(call[1])))
		var method string
		var arguments jmapArguments
		if json.Unmarshal(call[0], &method) != nil || json.Unmarshal(call[1], &arguments) != nil {
			problem(w, http.StatusBadRequest)
			return
		}
		result, err := s.p.call(user, method, arguments)
		if err != nil {
			method, result = "error", map[string]any{"type": err.Error()}
		}
		answer, _ := result.(map[string]any)
		for name, made := range object(answer).inner("created") {
			if made, ok := made.(object); ok {
				references = append(references, `"#`+name+`"`, `"`+made.text("id")+`"`)
			}
		}
		responses = append(responses, [3]any{method, result, call[2]})
	}
	writeJSON(w, map[string]any{"methodResponses": responses, "sessionState": "0"})
}

type jmapArguments struct {
	IDs        []string `json:"ids"`
	Properties []string
	Create     map[string]object `json:"create"`
	Update     map[string]object `json:"update"`
	Destroy    []string          `json:"destroy"`

	CalculateTotal  bool `json:"calculateTotal"`
	Position, Limit int
	Filter          object
}

func (a jmapArguments) found(user account, ids []string) any {
	page := ids[min(max(a.Position, 0), len(ids)):]
	if a.Limit > 0 {
		page = page[:min(a.Limit, len(page))]
	}
	answer := map[string]any{"accountId": user.ID, "ids": append([]string{}, page...), "position": a.Position}
	if a.CalculateTotal {
		answer["total"] = len(ids)
	}
	return answer
}

// isDenied reports whether an account lacks the permission to create or to update objects of a kind.
func (a jmapArguments) isDenied(user account, kind string) bool {
	for verb, objects := range map[string]int{"Create": len(a.Create), "Update": len(a.Update)} {
		if objects > 0 && slices.Contains(user.Denied, "sys"+strings.TrimPrefix(kind, "x:")+verb) {
			return true
		}
	}
	return false
}

// call answers one method call. An error is the type of a JMAP error.
func (p *Process) call(user account, method string, a jmapArguments) (any, error) {
	kind, verb, _ := strings.Cut(method, "/")
	if method != "x:Action/set" && p.away() {
		return nil, errUnavailable
	}
	if method == "Email/query" {
		uids, err := p.Store.uids(user.ID)
		return a.found(user, uids), err
	}
	if method == "Principal/get" {
		return p.principals(a.IDs)
	}
	if method == "PushSubscription/set" {
		return p.setSubscriptions(user, a)
	}
	if p.is015() || !strings.HasPrefix(kind, "x:") || kind == indexQueue && p.is016 {
		return nil, errUnknownMethod
	}
	if !user.Admin || a.isDenied(user, kind) || kind == "x:Metric" { // the stored metrics need a license
		return nil, errForbidden
	}
	switch {
	case kind == "x:Action" && verb == "set":
		return p.act(a.Create)
	case verb == "set" && p.takesNoWrites():
		return nil, errUnavailable
	case verb == "set":
		return p.setObjects(kind, a)
	}
	return p.readObjects(user, kind, verb, a)
}

// readObjects answers a get or a query.
func (p *Process) readObjects(user account, kind, verb string, a jmapArguments) (any, error) {
	list, err := p.objects(kind)
	if err != nil {
		return nil, err
	}
	switch verb {
	case "get":
		found := []object{}
		for _, entry := range list {
			id := entry.text("id")
			if a.IDs == nil && id != "singleton" || slices.Contains(a.IDs, id) { // a list of all objects leaves out singletons
				found = append(found, p.shown(kind, entry, a.Properties))
			}
		}
		return map[string]any{"list": found[:min(len(found), mostObjects)], "notFound": []string{}}, nil
	case "query":
		if wanted := a.Filter.text("@type"); kind == "x:Task" && wanted != "" && !p.hasTaskType(wanted) {
			return nil, errUnsupportedFilter
		}
		var ids []string
		for _, entry := range list {
			if name := a.Filter.text("name"); name != "" && name != entry.text("name") {
				continue
			}
			if kind != "x:Task" || taskFits(entry, a.Filter) {
				ids = append(ids, entry.text("id"))
			}
		}
		return a.found(user, ids), nil
	}
	return nil, errUnknownMethod
}

// mostObjects limits the answer to a get.
const mostObjects = 500

// Types of JMAP errors.
var (
	errUnknownMethod     = errors.New("unknownMethod")
	errUnavailable       = errors.New("serverUnavailable")
	errUnsupportedFilter = errors.New("unsupportedFilter")
	errForbidden         = errors.New("forbidden")
)

// objects are the objects of a type. Some are not stored as such.
func (p *Process) objects(kind string) (list []object, err error) {
	switch kind {
	case "x:QueuedMessage":
		ids, err := p.Store.Queued()
		for _, id := range ids {
			list = append(list, object{"id": id})
		}
		return list, err
	case "x:Task", indexQueue:
		tasks, err := load[objects](p.Store, "tasks")
		return tasks.list(kind), err
	case "x:ClusterNode":
		return p.Store.leases()
	}
	all, err := load[objects](p.Store, "objects")
	if isSingleton(kind) {
		all.update(kind, "singleton", nil)
	}
	return all.list(kind), err
}

// setObjects creates, changes and deletes settings. They take effect at a reload, or at the next start.
func (p *Process) setObjects(kind string, a jmapArguments) (any, error) {
	created, notCreated, updated, notUpdated := map[string]any{}, map[string]any{}, map[string]any{}, map[string]any{}
	err := edit(p.Store, map[bool]string{false: "objects", true: "tasks"}[kind == "x:Task"], func(o *objects) {
		for name, value := range a.Create {
			if value = p.stored(kind, value); value == nil {
				notCreated[name] = unknownProperty
				continue
			}
			if secret, given := value.inner("credentials").inner("0")["secret"].(string); given && len(secret) < 8 {
				notCreated[name] = object{"type": "invalidProperties", "properties": []string{"secret"}, "description": "Password must be at least 8 characters long."}
				continue
			}
			protocols := []string{"smtp", "lmtp", "http", "imap", "pop3", "manageSieve"}
			if kind == "x:NetworkListener" && !slices.Contains(protocols, value.text("protocol")) {
				notCreated[name] = object{"type": "invalidPatch", "properties": []string{"protocol"}}
				continue
			}
			sameName := func(other object) bool {
				return other.text("name") == value.text("name") && other.text("domainId") == value.text("domainId")
			}
			if (kind == "x:NetworkListener" || kind == "x:ClusterRole" || kind == "x:Account") && slices.ContainsFunc(o.list(kind), sameName) {
				notCreated[name] = object{"type": "primaryKeyViolation", "properties": []string{"name"}}
				continue
			}
			created[name] = object{"id": o.create(kind, value)}
		}
		for id, patch := range a.Update {
			if patch = p.stored(kind, patch); patch == nil {
				notUpdated[id] = unknownProperty
			} else if o.update(kind, id, patch) {
				updated[id] = nil
			} else {
				notUpdated[id] = object{"type": "notFound"}
			}
		}
		for _, id := range a.Destroy {
			delete((*o)[kind], id)
		}
	})
	if kind == "x:Account" {
		p.accountsChanged(a)
	}
	return map[string]any{"created": created, "notCreated": notCreated, "updated": updated, "notUpdated": notUpdated, "destroyed": a.Destroy}, err
}

// act runs what x:Action asks for, on all nodes.
func (p *Process) act(actions map[string]object) (any, error) {
	created, notCreated := map[string]any{}, map[string]any{}
	for name, action := range actions {
		switch action.text("@type") {
		case "ReloadSettings":
			if problems := p.reload(); len(problems) > 0 {
				notCreated[name] = object{"type": "validationFailed", "description": fmt.Sprint(problems)}
				continue
			}
			if p.Env("STALWART_RECOVERY_MODE") != "1" { // that mode tells no other process
				p.Store.publish("reload " + p.node)
			}
		case "ReloadLookupStores": // the fake has no expressions that read them
		case "ReloadTlsCertificates":
			p.Store.publish("certificates")
		case "InvalidateCaches":
			p.logins.Clear()
			p.Store.publish("invalidate")
		case "PauseMtaQueue":
			p.Store.publish("pause")
		case "ResumeMtaQueue":
			p.Store.publish("resume")
		default:
			notCreated[name] = object{"type": "invalidProperties", "properties": []string{"@type"}}
			continue
		}
		created[name] = object{"id": name}
	}
	return map[string]any{"created": created, "notCreated": notCreated}, nil
}
