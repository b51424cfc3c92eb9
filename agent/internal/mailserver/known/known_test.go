package known

import (
	"fmt"
	"reflect"
	"testing"

	"roster/agent/internal/mailserver"
	"roster/agent/internal/mailserver/discover"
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
		"apache":   {has[mailserver.ReloadClock]},
		"stalwart": {has[discover.ByNetwork]},
		"dovecot": {
			has[mailserver.Completer], has[mailserver.SocketOwner], has[mailserver.UserKeeper], has[mailserver.UserInspector], has[mailserver.SecretHolder],
			has[mailserver.CertificateSource], has[mailserver.Reloader], has[mailserver.ReloadGuard], has[mailserver.ReloadClock],
		},
		"postfix": {
			has[mailserver.Completer], has[mailserver.Dependent], has[mailserver.QueueKeeper], has[mailserver.Sender], has[mailserver.SecretHolder],
			has[mailserver.CertificateSource], has[mailserver.Reloader], has[mailserver.ReloadClock], has[discover.Instances],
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
