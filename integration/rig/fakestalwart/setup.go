package fakestalwart

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
)

// ServeSetup is a process that has started without its config. It serves only the call x:Bootstrap/set, which
// writes that file and the first settings. Like the real program, it goes on with that until it is restarted.
func ServeSetup(o Options) error {
	password := rand.Text()[:16]
	fmt.Fprintf(o.Log, "Stalwart bootstrap mode - temporary administrator account\n\n   username: admin\n   password: %s\n", password)
	l, err := o.Listen("[::]:8080")
	if err != nil {
		return err
	}
	return http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, given, _ := r.BasicAuth(); user != "admin" || given != password {
			problem(w, http.StatusUnauthorized)
			return
		}
		var request struct{ MethodCalls [1][3]json.RawMessage }
		var arguments jmapArguments
		call := &request.MethodCalls[0]
		if json.NewDecoder(r.Body).Decode(&request) != nil || string(call[0]) != `"x:Bootstrap/set"` || json.Unmarshal(call[1], &arguments) != nil {
			problem(w, http.StatusBadRequest)
			return
		}
		admin, err := setUp(o, arguments.Update["singleton"])
		if err != nil {
			problem(w, http.StatusInternalServerError)
			return
		}
		writeJSON(w, object{"methodResponses": [][3]any{{call[0], object{"updated": object{"singleton": admin}}, call[2]}}})
	}))
}

// setUp writes the config and the first settings, and returns the login of the administrator.
func setUp(o Options, asked object) (admin object, err error) {
	config, err := json.Marshal(asked.inner("dataStore"))
	if err == nil {
		err = os.WriteFile(o.Config, config, 0o600)
	}
	if err != nil {
		return nil, err
	}
	secret := rand.Text()[:16]
	err = edit(o.Store, "objects", func(all *objects) {
		domain := all.create("x:Domain", object{"name": asked.text("defaultDomain")})
		all.update("x:SystemSettings", "singleton", object{"defaultHostname": asked.text("defaultHostname"), "defaultDomainId": domain})
		all.update("x:InMemoryStore", "singleton", asked.inner("inMemoryStore"))
		all.create("x:Account", object{"@type": "User", "name": "admin", "domainId": domain, "roles": object{"@type": "Admin"},
			"credentials": object{"0": object{"@type": "Password", "secret": secret}}})
	})
	return object{"username": "admin@" + asked.text("defaultDomain"), "secret": secret}, err
}
