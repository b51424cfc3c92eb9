// Package postgres reads the timeouts that PostgreSQL gives the sessions of Stalwart. It logs in as Stalwart does,
// because each user and database can have settings of its own.
//
// The package must change nothing, and read no mail. Begin reading at Timeouts.
package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"

	v1 "roster/proto/roster/v1"
)

// longest has the highest value of each setting that is short enough, in the unit of pg_settings. 0 turns one off.
var longest = map[string]int{
	"idle_in_transaction_session_timeout": 5000,
	"tcp_keepalives_idle":                 2,
	"tcp_keepalives_interval":             1,
	"tcp_keepalives_count":                3,
}

const query = `SELECT name, setting FROM pg_catalog.pg_settings WHERE name LIKE 'idle_in_%' OR name LIKE 'tcp_keepalives_%'`

// Timeouts returns the report about the store in a config of Stalwart. variables is Stalwart's environment.
func Timeouts(ctx context.Context, config string, variables map[string]string) *v1.StoreTimeouts {
	s, err := readStore(config)
	if err != nil {
		return &v1.StoreTimeouts{Unknown: err.Error()}
	}
	if s.Type != "PostgreSql" {
		return &v1.StoreTimeouts{}
	}
	settings, err := readSettings(ctx, s, variables)
	if err != nil {
		return &v1.StoreTimeouts{Postgresql: true, Unknown: err.Error()}
	}
	return &v1.StoreTimeouts{Postgresql: true, TooLong: tooLong(settings)}
}

func tooLong(settings map[string]int) (names []string) {
	for name, most := range longest {
		if value := settings[name]; value <= 0 || value > most {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func readSettings(ctx context.Context, s store, variables map[string]string) (map[string]int, error) {
	login, err := s.login(variables)
	if err != nil {
		return nil, err
	}
	conn, err := pgconn.ConnectConfig(ctx, login)
	if err != nil {
		return nil, steady("log in to "+s.Host, err)
	}
	defer func() { _ = conn.Close(ctx) }() // nothing was written
	results, err := conn.Exec(ctx, query).ReadAll()
	if err != nil {
		return nil, steady("read the settings of "+s.Host, err)
	}
	settings := map[string]int{}
	for _, result := range results {
		for _, row := range result.Rows {
			if len(row) == 2 {
				settings[string(row[0])], _ = strconv.Atoi(string(row[1])) // another value counts as off
			}
		}
	}
	return settings, nil
}

// steady keeps only the last cause of an error. The others name local ports, so each attempt would change the report.
func steady(what string, err error) error {
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	if all, joined := err.(interface{ Unwrap() []error }); joined && len(all.Unwrap()) > 0 {
		return steady(what, all.Unwrap()[0])
	}
	return fmt.Errorf("%s: %w", what, err)
}
