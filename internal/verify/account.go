package verify

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"roster/internal/verify/plan"
	"roster/proto/textfile"
)

// Account is a mailbox for tests.
type Account struct {
	// Address and Store are as in plan.Account.
	Address, Store string
	// Login is the name for logins. Empty: the address.
	Login string
	// Password is called before each round.
	Password func() (string, error)
}

func (a Account) planned() plan.Account { return plan.Account{Address: a.Address, Store: a.Store} }

func (a Account) login() string { return cmp.Or(a.Login, a.Address) }

// Logins returns the names for logins, by address.
func Logins(accounts []Account) map[string]string {
	names := make(map[string]string)
	for _, a := range accounts {
		names[a.Address] = a.login()
	}
	return names
}

// ReadPassword returns the only line of a file, as any editor saves it. Spaces belong to the password.
func ReadPassword(path string) (string, error) {
	const longest = 1024
	file, err := os.Open(path)
	if err != nil {
		return "", fmt.Errorf("reading the password: %w", err)
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, longest+1))
	if err != nil {
		return "", fmt.Errorf("reading the password: %w", err)
	}
	text, err := textfile.Decode(content)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	password := strings.Trim(string(text), "\r\n")
	if password == "" || len(content) > longest || strings.ContainsAny(password, "\r\n") {
		return "", fmt.Errorf("%s is not a password file; fix: write the password as its only line", path)
	}
	return password, nil
}

// withoutPassword removes each form in which the password is sent, since a server may repeat a command.
func withoutPassword(answer, login, password string) string {
	if password == "" {
		return answer
	}
	const hidden = "***"
	for _, sent := range []string{"\x00" + login + "\x00" + password, login + ":" + password, password} {
		answer = strings.ReplaceAll(answer, base64.RawStdEncoding.EncodeToString([]byte(sent)), hidden)
	}
	quoted := strconv.Quote(password)
	return strings.NewReplacer(quoted[1:len(quoted)-1], hidden, password, hidden).Replace(answer)
}
