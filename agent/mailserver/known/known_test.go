package known

import (
	"fmt"
	"reflect"
	"testing"

	"roster/agent/mailserver"
	"roster/agent/mailserver/discover"
	"roster/agent/watch/mailcert"
	"roster/agent/watch/queue"
	"roster/agent/watch/sender"
	"roster/agent/watch/trusted"
	"roster/agent/watch/users"
	"roster/agent/watch/versions"
)

func has[T any](s mailserver.Server) error {
	if _, has := mailserver.As[T](s); !has {
		return fmt.Errorf("it lacks %v", reflect.TypeFor[T]())
	}
	return nil
}

// The interfaces are optional, so a changed signature would turn a feature off without an error.
func TestEachServerHasItsInterfaces(t *testing.T) {
	wanted := map[string][]func(mailserver.Server) error{
		"apache":   {has[versions.ReloadClock]},
		"stalwart": {has[discover.ByNetwork]},
		"dovecot": {
			has[mailserver.Completer], has[mailserver.SocketOwner], has[users.Provider], has[users.Inspector], has[mailserver.SecretHolder],
			has[mailcert.Source], has[mailcert.Reloader], has[mailcert.ReloadGuard], has[versions.ReloadClock],
			has[trusted.Teller], has[mailserver.HeaderOpener],
		},
		"postfix": {
			has[mailserver.Completer], has[mailserver.Dependent], has[queue.Provider], has[sender.Teller], has[mailserver.SecretHolder],
			has[mailcert.Source], has[mailcert.Reloader], has[versions.ReloadClock], has[discover.Instances],
			has[trusted.Teller], has[trusted.PortGuard], has[trusted.Copier], has[mailserver.HeaderOpener],
		},
	}
	for _, home := range Homes() {
		for _, test := range append(wanted[home.Name], has[mailserver.Discoverer]) {
			if err := test(mailserver.Server{home.New(mailserver.Daemon{})}); err != nil {
				t.Errorf("%s: %v", home.Name, err)
			}
		}
	}
}
