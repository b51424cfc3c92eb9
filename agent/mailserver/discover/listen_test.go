package discover

import (
	"bufio"
	"fmt"
	"net"
	"testing"
)

func TestAnUnusualSMTPPortIsAskedWhetherItNeedsALogin(t *testing.T) {
	for reply, want := range map[string]string{
		"250 2.1.0 OK": "smtp-inbound", "503 5.5.1 You must authenticate first.": "submission", "530 5.7.0 Authentication required": "submission",
		"530 5.7.0 Must issue a STARTTLS command first": "", "451 4.3.0 Try again": "",
	} {
		client, server := net.Pipe()
		go func() {
			defer server.Close()
			for _, answer := range []string{"250-mail\r\n250 STARTTLS", reply, "221 Bye"} {
				_, _ = bufio.NewReader(server).ReadString('\n')
				fmt.Fprint(server, answer+"\r\n")
			}
		}()
		if got := mailOffer(client, bufio.NewReader(client), "220 mail\r\n", 2525); got[0].Service != want {
			t.Errorf("%s: %+v", reply, got)
		}
		client.Close()
	}
}
