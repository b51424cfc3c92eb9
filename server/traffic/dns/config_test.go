package dns

import (
	"strings"
	"testing"

	miekg "github.com/miekg/dns"
)

func TestWrongFlagsAreRefusedWithAFix(t *testing.T) {
	const listen = "127.0.0.1:5300"
	for _, test := range []struct {
		flag string
		cfg  Config
	}{
		{"--dns-listen", Config{Listen: "5300"}},
		{"--dns-listen", Config{Listen: "127.0.0.1:dns"}},
		{"--dns-listen", Config{Notify: []string{"127.0.0.2"}}},
		{"--dns-allow-transfer", Config{Listen: listen, AllowTransfer: []string{"ns.test"}}},
		{"--dns-allow-transfer", Config{Listen: listen, AllowTransfer: []string{"10.0.0.0/33"}}},
		{"--dns-allow-transfer", Config{Listen: listen, Notify: []string{"127.0.0.2"}}},
		{"--dns-notify", Config{Listen: listen, KeyFile: keyFile(t), Notify: []string{"ns.test"}}},
		{"--dns-tsig-key", Config{Listen: listen, KeyFile: t.TempDir() + "/none"}},
	} {
		if err := test.cfg.Validate(); err == nil || !strings.Contains(err.Error(), test.flag) || !strings.Contains(err.Error(), "fix:") {
			t.Errorf("%+v: %v", test.cfg, err)
		}
	}
	s, err := Config{Listen: ":5300", AllowTransfer: []string{"::1", "127.0.0.0/8"}, Notify: []string{"::1", "127.0.0.2:54"}}.parse()
	if err != nil || s.notify[0].Port() != 53 || s.notify[1].Port() != 54 || !s.allow[0].IsSingleIP() {
		t.Errorf("%+v: %v", s, err)
	}
}

var keyFiles = map[string]bool{
	"hmac-sha512:roster:" + secret + "\n":                                           true,
	"# a key\r\nkey roster. { algorithm HMAC-SHA256; secret \"" + secret + "\"; };": true,
	"\ufeffhmac-sha256:roster:" + secret:                                            true,
	"hmac-md5:roster:" + secret:                                                     false,
	"hmac-sha256:a..b:" + secret:                                                    false,
	"hmac-sha256:roster:c2hvcnQ=":                                                   false,
	"hmac-sha256:roster:" + secret + "!":                                            false,
	secret:                                                                          false,
	"":                                                                              false,
}

func TestKeyFiles(t *testing.T) {
	for text, valid := range keyFiles {
		if k, err := parseKey([]byte(text)); (err == nil) != valid || valid && k.name != "roster." || !valid && strings.Contains(err.Error(), secret) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func FuzzAnAcceptedKeyCanSign(f *testing.F) {
	for text := range keyFiles {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		k, err := parseKey([]byte(text))
		if err != nil {
			return
		}
		m := axfr()
		k.sign(m)
		packed, _, err := miekg.TsigGenerateWithProvider(m, k, "", false)
		if err == nil {
			err = miekg.TsigVerifyWithProvider(packed, k, "", false)
		}
		if err != nil {
			t.Error(err)
		}
	})
}
