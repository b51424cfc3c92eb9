package groups

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"roster/integration/rig/require"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

func TestWhichTrustedNetworksHaveMoreThanTheNodes(t *testing.T) {
	nodes := []string{"10.0.0.11:7430", "10.0.0.12:7430", "10.0.0.13:7430", "[fd00::1]:7430"}
	narrow := []string{"10.0.0.11", "10.0.0.11/32", "10.0.0.12/31", "[fd00::1]", "127.0.0.0/8", "::1"}
	wide := []string{"10.0.0.8/29", "10.0.0.12/30", "10.0.0.11/24", "10.0.0.9", "[fd00::]/64", "0.0.0.0/0"}
	if got := beyondNodes(slices.Concat(narrow, wide), nodes); !slices.Equal(got, wide) {
		t.Errorf("got %v, want %v", got, wide)
	}
}

func TestWhichFileHasThePassword(t *testing.T) {
	config := filepath.Join(t.TempDir(), "dovecot.conf")
	for text, want := range map[string]string{
		"ssl = yes\n  doveadm_password=walnut": config,
		"doveadm_password = </etc/secret":      "/etc/secret",
		"doveadm_password = <secret":           filepath.Join(filepath.Dir(config), "secret"),
		"#doveadm_password = walnut":           "",
		"doveadm_password =\nssl = yes":        "",
		"doveadm_password = $ENV:SECRET":       "",
	} {
		if err := os.WriteFile(config, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		if got := passwordFile(config); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestWhenNFSCanTakeAPortOfDovecot(t *testing.T) {
	for last, want := range map[string]bool{"1023\n": true, "993\n": true, "992\n": false, "": false} {
		if got := reachesMailPorts(last); got != want {
			t.Errorf("%q: got %v", last, got)
		}
	}
}

func TestAPasswordThatAllCanReadKeepsUsersOff(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n := newNode(t, correct()+"doveadm_password = walnut\n").start()
	n.expect(nil)
	guard, review := n.Guard(t.Context(), nil), n.Review(t.Context())
	if review.Reported(guard, v1.Grouping_GROUPING_OFF).GetFault() == "" {
		t.Error("users may begin")
	}
	codes := slice.Map(review.Notices(guard, byName), (*v1.Notice).GetCode)
	if !slices.Equal(codes, []string{usergroup.WarnPasswordReadable}) || review.Reported(guard, byName).GetFault() != "" {
		t.Errorf("with the groups on: %v, %v", codes, review.Reported(guard, byName))
	}
}
