package idle

import (
	"fmt"
	"slices"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/testmail"
)

func login(address, user string) (*testmail.IMAP, error) {
	return testmail.Dialer{Patience: bound}.Inbox(address, user, accounts.Password)
}

// upload appends a message, one piece each second, and returns when the server has confirmed it.
func upload(s *testmail.IMAP, message []byte, seconds int) error {
	if err := s.Begin(fmt.Sprintf("APPEND INBOX {%d}", len(message))); err != nil {
		return err
	}
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for piece := range slices.Chunk(message, len(message)/seconds+1) {
		<-tick.C
		if _, err := s.Write(piece); err != nil {
			return err
		}
	}
	return s.Finish("")
}
