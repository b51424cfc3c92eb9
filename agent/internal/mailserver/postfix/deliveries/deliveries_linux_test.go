package deliveries

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"time"

	"roster/agent/internal/mailserver/postfix/postconf"
)

func TestOnlyAFinishedRecipientWithoutAFilterIsADelivery(t *testing.T) {
	const text = `done_recipient: a@Far.test
recipient: b@dead.test
*** MESSAGE FILE END one ***
done_recipient: c@filtered.test
content_filter: smtp:[127.0.0.1]:10024
*** MESSAGE FILE END two ***
`
	at := time.Unix(1, 0)
	got := doneDomains(text, map[string]time.Time{"one": at, "two": at})
	if !maps.Equal(got, map[string]time.Time{"far.test": at}) {
		t.Error(got)
	}
}

func TestTheLongestRateDelayCounts(t *testing.T) {
	got := longestRateDelay(postconf.Values{"slow_destination_rate_delay": "2m", "smtp_transport_rate_delay": "90", "queue_run_delay": "1h"})
	if got != 2*time.Minute {
		t.Error(got)
	}
}

func TestOldMailThatReturnsIsNoArrival(t *testing.T) {
	t.Chdir(t.TempDir())
	err := errors.Join(os.Mkdir("incoming", 0o700), os.WriteFile("OLD", nil, 0o600), os.WriteFile("incoming/temp", nil, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	a, err := watchArrivals(".")
	if err != nil {
		t.Fatal(err)
	}
	defer a.close()
	if err := errors.Join(os.Rename("OLD", "incoming/OLD"), os.Rename("incoming/temp", "incoming/NEW")); err != nil {
		t.Fatal(err)
	}
	f := <-a.files
	defer closeAll([]queueFile{f})
	if filepath.Base(f.Name()) != "NEW" || f.isWhole() || f.hasLeft() {
		t.Errorf("%s: whole %v, left %v", f.Name(), f.isWhole(), f.hasLeft())
	}
}
