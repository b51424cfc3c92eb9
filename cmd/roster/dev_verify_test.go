package main

import "testing"

func TestOnlyThePublicPasswordOfDevGoesUnverified(t *testing.T) {
	for _, flag := range []string{"", "--user=a@example.org", "--login=a", "--password-file=a", "--via=mail.example.org"} {
		for _, isDev := range []bool{false, true} {
			v, cmd := newVerifier(newShell())
			if err := cmd.ParseFlags([]string{flag}); err != nil {
				t.Fatal(err)
			}
			v.useDevAccount(func() bool { return isDev })
			want := isDev && flag == ""
			if hasAccount := len(v.config.Accounts) > 0; hasAccount != want || v.config.Trust.Unverified != want {
				t.Errorf("with %q, and dev %t: %+v", flag, isDev, v.config)
			}
		}
	}
}
