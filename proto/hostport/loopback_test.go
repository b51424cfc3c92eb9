package hostport

import "testing"

func TestAddress(t *testing.T) {
	for address, want := range map[string]bool{
		"127.0.0.1:1": true, "127.1.2.3:1": true, "localhost:1": true, "[::1]:1": true, "[::ffff:127.0.0.1]:1": true,
		"10.0.0.1:1": false, "0.0.0.0:1": false, "localhost.example.org:1": false, "127.0.0.1": false, ":1": false, "": false,
	} {
		if have := IsLoopback(address); have != want {
			t.Errorf("%q: have %v", address, have)
		}
	}
}
