package dovecot

import (
	"cmp"
	"context"
	"net"
	"strings"
	"time"

	"roster/agent/mailserver/dovecot/doveconf"
)

// greetsWithin is how long one server may take to greet.
const greetsWithin = 2 * time.Second

// sqlServer is a place at which MySQL or MariaDB may listen.
type sqlServer struct{ network, address string }

// serversAt returns the places for a host. The client library takes localhost for its default socket.
func serversAt(host, port string) []sqlServer {
	if port == "" || port == "0" {
		port = "3306"
	}
	switch {
	case strings.HasPrefix(host, "/"):
		return []sqlServer{{"unix", host}}
	case host == "localhost":
		return []sqlServer{{"unix", "/run/mysqld/mysqld.sock"}, {"unix", "/var/lib/mysql/mysql.sock"}, {"tcp", net.JoinHostPort(host, port)}}
	}
	return []sqlServer{{"tcp", net.JoinHostPort(host, port)}}
}

// serversInFile reads the settings of dovecot-sql.conf.ext in Dovecot 2.3.
func serversInFile(file map[string]string) (all []sqlServer) {
	if file["driver"] != "mysql" {
		return nil
	}
	var hosts []string
	port := ""
	for word := range strings.FieldsSeq(strings.Trim(file["connect"], `"`)) {
		switch key, value, _ := strings.Cut(word, "="); key {
		case "host", "hostaddr":
			hosts = append(hosts, value)
		case "port":
			port = value
		case "option_file":
			return nil // it may name another port
		}
	}
	for _, host := range hosts {
		all = append(all, serversAt(host, port)...)
	}
	return all
}

// serversInBlocks reads the settings of one database in Dovecot 2.4.
func serversInBlocks(config, db *doveconf.Section) (all []sqlServer) {
	if cmp.Or(db.Get("sql_driver"), config.Get("sql_driver")) != "mysql" {
		return nil
	}
	for _, around := range []*doveconf.Section{db, config} {
		for _, block := range around.Each("mysql") {
			get := func(key string) string { return cmp.Or(block.Get(key), db.Get("mysql_"+key), config.Get("mysql_"+key)) }
			if get("option_file") != "" {
				return nil
			}
			if host := cmp.Or(block.Get("host"), block.Name); host != "" {
				all = append(all, serversAt(host, get("port"))...)
			}
		}
	}
	return all
}

// anyGreets returns nil if one of some servers greets, and otherwise the last error. It sends nothing.
func anyGreets(ctx context.Context, servers []sqlServer) (err error) {
	for _, s := range servers {
		if err = s.greets(ctx); err == nil {
			return nil
		}
	}
	return err
}

// greets waits for the greeting, since a proxy takes connections also without a server behind it.
func (s sqlServer) greets(ctx context.Context) error {
	deadline := time.Now().Add(greetsWithin)
	conn, err := (&net.Dialer{Deadline: deadline}).DialContext(ctx, s.network, s.address)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	_ = conn.SetDeadline(deadline)
	_, err = conn.Read(make([]byte, 1024))
	return err
}
