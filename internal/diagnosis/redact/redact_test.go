package redact

import (
	"bytes"
	"encoding/json"
	"strconv"
	"testing"
)

func TestSecretsLeaveAndJSONStaysValid(t *testing.T) {
	for _, message := range []string{
		"cannot open postgres://mail:hunter2@db/mail",
		"redis://:a@hunter2@db refuses",
		"connect host=db password=hunter2 failed",
		`PGPASSWORD="my hunter2" psql`,
		"dnpass = 'my hunter2'",
		"mysql -umail -phunter2 failed",
		"ldapsearch -x -w hunter2",
		"a1 LOGIN probe hunter2",
		"it ends with password=",
		"fence --password hunter2",
		`the body was {"db_password": "my hunter2"}`,
		"curl -u probe:hunter2 failed",
		"AUTH PLAIN AHBhunter2A= was refused",
		"Authorization: Bearer hunter2",
		"-----BEGIN EC PRIVATE KEY-----\nhunter2\n-----END",
	} {
		if got := Secrets([]byte(message)); bytes.Contains(got, []byte("hunter2")) {
			t.Errorf("%s becomes %s", message, got)
		}
		text, _ := json.Marshal(map[string]string{"detail": message, "quoted": strconv.Quote(message), "node": "mail-1"})
		if got := Secrets(text); bytes.Contains(got, []byte("hunter2")) || !bytes.Contains(got, []byte("mail-1")) || !json.Valid(got) {
			t.Errorf("%s becomes %s", text, got)
		}
	}
}
