package postgres

import (
	"cmp"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5/pgconn"
)

// store is Stalwart's config file.
type store struct {
	Type              string `json:"@type"`
	Host              string
	Port              uint16
	Database          string
	AuthUsername      string
	AuthSecret        secret
	UseTLS            bool
	AllowInvalidCerts bool
	Options           string

	// owner is the user who can change the file.
	owner uint32
}

type secret struct {
	Type         string `json:"@type"`
	Secret       string
	VariableName string
	FilePath     string
}

// maxFile limits the config and the file with the password, in bytes.
const maxFile = 1 << 20

func readStore(path string) (s store, err error) {
	text, owner, err := readOwned(path)
	if err != nil {
		return s, err
	}
	if json.Unmarshal(text, &s) != nil { // the error could quote a password
		return s, fmt.Errorf("%s is not a config of Stalwart in JSON", path)
	}
	s.owner = owner
	return s, nil
}

// readOwned returns the content of a regular file, and its owner.
func readOwned(path string) (text []byte, owner uint32, err error) {
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, 0, err
	}
	defer func() { _ = file.Close() }() // it was only read
	info, err := file.Stat()
	if err != nil {
		return nil, 0, err
	}
	if !info.Mode().IsRegular() {
		return nil, 0, fmt.Errorf("%s is not a regular file", path)
	}
	text, err = io.ReadAll(io.LimitReader(file, maxFile))
	return text, info.Sys().(*syscall.Stat_t).Uid, err
}

// login returns how Stalwart connects. It takes nothing from the agent's own environment.
func (s store) login(variables map[string]string) (*pgconn.Config, error) {
	if s.Host == "" || strings.HasPrefix(s.Host, "/") {
		return nil, errors.New("the config names no host that Stalwart reaches by TCP")
	}
	password, err := s.password(variables)
	if err != nil {
		return nil, err
	}
	c, err := pgconn.ParseConfig("host=localhost sslmode=disable")
	if err != nil {
		return nil, err
	}
	c.Host, c.Port, c.Fallbacks = s.Host, cmp.Or(s.Port, 5432), nil
	c.Database, c.User, c.Password = cmp.Or(s.Database, "stalwart"), cmp.Or(s.AuthUsername, "stalwart"), password
	c.RuntimeParams = map[string]string{"application_name": "roster-agent"}
	if s.Options != "" {
		c.RuntimeParams["options"] = s.Options
	}
	if s.UseTLS {
		c.TLSConfig = &tls.Config{ServerName: s.Host, InsecureSkipVerify: s.AllowInvalidCerts}
	}
	return c, nil
}

func (s store) password(variables map[string]string) (string, error) {
	switch from := s.AuthSecret; from.Type {
	case "EnvironmentVariable":
		if value, isSet := variables[from.VariableName]; isSet {
			return value, nil
		}
		return "", fmt.Errorf("the agent does not know Stalwart's variable %s", from.VariableName)
	case "File":
		text, owner, err := readOwned(from.FilePath)
		// Stalwart's own user may be able to change the config. It must not make the agent send another user's file.
		if err == nil && s.owner != 0 && owner != s.owner {
			return "", fmt.Errorf("%s has another owner than Stalwart's config", from.FilePath)
		}
		return strings.TrimSpace(string(text)), err
	}
	return s.AuthSecret.Secret, nil
}
