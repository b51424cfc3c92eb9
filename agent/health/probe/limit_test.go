package probe

import (
	"context"
	"errors"
	"fmt"
	"net"
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestALimitForThisHostIsNotAFailure(t *testing.T) {
	for greeting, want := range map[string]error{
		"421 4.7.0 mx Error: too many connections from 192.0.2.1": nil,
		"421 4.3.2 All server ports are busy":                     ErrAnswer,
		"554 5.7.1 Access denied":                                 ErrAnswer,
	} {
		p := &Prober{Dial: func(context.Context, string, string) (net.Conn, error) {
			client, server := net.Pipe()
			go func() { _, _ = fmt.Fprint(server, greeting, "\r\n") }()
			return client, nil
		}}
		if got := p.Check(t.Context(), &v1.Endpoint{Service: "smtp-inbound", Host: "127.0.0.1", Port: 25}); !errors.Is(got, want) {
			t.Errorf("%s: %v, want %v", greeting, got, want)
		}
	}
}
