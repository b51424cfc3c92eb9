package groups

import "testing"

// StartOwningNothing starts Dovecots with the guard and without groups, and returns their config files.
// The second has databases that know every name.
func StartOwningNothing(t *testing.T) (configs []string) {
	anyPassword := db("passdb", "all", "driver = static;"+pick("args = password=pw", "static_password = pw")+goOn)
	for _, databases := range []string{passdb() + userdb(), anyPassword + db("userdb", "all", static()+goOn)} {
		configs = append(configs, newNode(t, databases+include).start().cfg.Conf.Config())
	}
	return configs
}
