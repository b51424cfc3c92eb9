package secrets

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
)

func saying(text string) *v1.Heartbeat {
	return &v1.Heartbeat{
		Reports: []*v1.ServiceReport{{Service: "imap", Detail: text}},
		Daemons: []*v1.DaemonReport{{
			Name: "first-pw1", StoreUse: &v1.StoreUse{Store: "of first-pw1"},
			Move: &v1.QueueMoveProgress{LastError: text}, Users: &v1.UserReport{FenceError: text},
		}},
	}
}

func TestEachSentenceLosesOldAndNewSecretsAndNamesStay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var password atomic.Value
		k := New(nil, []string{"probe@example.org"})
		k.Watch(func(context.Context) []string { return []string{password.Load().(string)} })
		k.Watch(func(ctx context.Context) []string { <-ctx.Done(); return nil }) // it must not stop the heartbeats
		go k.Run(t.Context())
		for _, c := range []struct{ password, text, want string }{
			{"first-pw1", "with first-pw1", "with REMOVED"},
			{"second-pw2", "first-pw1 or second-pw2", "REMOVED or REMOVED"},
			{"second-pw2", "probe@example.org to anna@example.org", "probe@example.org to REMOVED"},
		} {
			password.Store(c.password)
			h := saying(c.text)
			if got := k.Clean(h); !proto.Equal(got, saying(c.want)) || !proto.Equal(h, saying(c.text)) {
				t.Errorf("%v becomes %v", h, got)
			}
		}
	})
}
