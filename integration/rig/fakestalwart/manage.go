package fakestalwart

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
)

// manage is the management API of 0.15.
func (s *session) manage(w http.ResponseWriter, r *http.Request) {
	user, ok := s.httpLogin(w, r)
	if !ok {
		return
	}
	if !user.Admin {
		problem(w, http.StatusForbidden)
		return
	}
	if s.p.away() {
		problem(w, http.StatusInternalServerError)
		return
	}
	p := s.p
	switch call := r.Method + " " + strings.TrimPrefix(r.URL.Path, "/api/"); call {
	case "GET queue/status":
		writeJSON(w, data(!p.queue.paused.Load()))
	case "PATCH queue/status/stop", "PATCH queue/status/start":
		// After a start, queued messages wait until the next message arrives or their
		// next retry is due.
		paused := p.queue.paused.Swap(strings.HasSuffix(call, "stop"))
		p.queue.notify(p.alive, queueEvent{})
		writeJSON(w, data(!paused)) // the state before the call
	case "GET queue/messages":
		queued, err := p.Store.Queued()
		ids := make([]json.Number, len(queued))
		for i, id := range queued {
			ids[i] = json.Number(id)
		}
		answer(w, map[string]any{"items": ids, "total": len(ids), "status": !p.queue.paused.Load()}, err)
	case "PATCH queue/messages":
		queued, err := p.Store.Queued()
		p.queue.notify(p.alive, queueEvent{look: true, retry: true})
		answer(w, len(queued) > 0, err)
	case "GET settings/list":
		prefix := r.FormValue("prefix")
		if prefix != "" {
			prefix = strings.TrimSuffix(prefix, ".") + "."
		}
		all, err := p.allSettings()
		found := all.under(prefix)
		answer(w, map[string]any{"items": found, "total": len(found)}, err)
	case "GET settings/keys":
		all, err := p.allSettings()
		found := settings{}
		for key := range strings.SplitSeq(r.FormValue("keys"), ",") {
			if value, ok := all[key]; ok {
				found[key] = value
			}
		}
		for prefix := range strings.SplitSeq(r.FormValue("prefixes"), ",") {
			for key, value := range all {
				if prefix != "" && strings.HasPrefix(key, strings.TrimSuffix(prefix, ".")+".") {
					found[key] = value
				}
			}
		}
		answer(w, found, err)
	case "POST settings":
		var changes []settingsChange
		if json.NewDecoder(r.Body).Decode(&changes) != nil {
			problem(w, http.StatusBadRequest)
			return
		}
		answer(w, nil, p.changeSettings(changes))
	case "GET reload":
		problems := p.reload()
		if len(problems) == 0 {
			p.Store.publish("reload " + p.node)
		}
		errors := map[string]any{}
		for key, problem := range problems {
			errors[key] = map[string]string{"type": "build", "error": problem}
		}
		writeJSON(w, data(map[string]any{"errors": errors, "warnings": map[string]string{}}))
	case "GET reload/server.blocked-ip":
		p.Store.publish("blocked")
		writeJSON(w, data(map[string]any{"errors": problems{}, "warnings": map[string]string{}}))
	case "POST principal":
		var principal object
		if json.NewDecoder(r.Body).Decode(&principal) != nil {
			problem(w, http.StatusBadRequest)
			return
		}
		var id string
		err := edit(p.Store, "objects", func(o *objects) {
			for _, other := range o.list("principal") {
				if other.text("name") == principal.text("name") {
					return
				}
			}
			id = o.create("principal", principal)
		})
		if id == "" && err == nil {
			writeJSON(w, map[string]any{"error": "fieldAlreadyExists", "field": "name", "value": principal.text("name")})
			return
		}
		answer(w, json.Number(id), err)
	default:
		problem(w, http.StatusNotFound)
	}
}

func data(value any) map[string]any { return map[string]any{"data": value} }

func answer(w http.ResponseWriter, value any, err error) {
	if err != nil {
		problem(w, http.StatusInternalServerError)
		return
	}
	writeJSON(w, data(value))
}

// settingsChange is one entry of POST /api/settings: insert, delete or clear.
type settingsChange struct {
	Type   string      `json:"type"`
	Prefix string      `json:"prefix"`
	Keys   []string    `json:"keys"`
	Values [][2]string `json:"values"`
}

// allSettings returns the settings of the database and of the file. If both have a key,
// the file's value counts.
func (p *Process) allSettings() (settings, error) {
	all, err := load[settings](p.Store, "settings")
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.Copy(all, p.file)
	return all, nil
}

// changeSettings changes local keys in this node's file, which it rewrites, and all
// other keys in the database. A change takes effect at the next reload.
func (p *Process) changeSettings(changes []settingsChange) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	before := maps.Clone(p.file)
	err := edit(p.Store, "settings", func(database *settings) {
		for _, change := range changes {
			for _, place := range []settings{p.file, *database} {
				maps.DeleteFunc(place, func(key, _ string) bool {
					return change.Type == "clear" && strings.HasPrefix(key, change.Prefix) || slices.Contains(change.Keys, key)
				})
			}
			for _, pair := range change.Values {
				key, place := pair[0], *database
				if change.Prefix != "" {
					key = change.Prefix + "." + key
				}
				if p.file.isLocal(key) {
					place = p.file
				}
				place[key] = pair[1]
			}
		}
	})
	if err != nil || maps.Equal(before, p.file) {
		return err
	}
	return p.file.write(p.Config)
}
