package guides

// No recipe may open a port that works without a login, or that takes a password without TLS.

func davNeedsALogin(port, path string) func(*site) {
	return func(s *site) {
		list := "curl -fsS -X PROPFIND -H 'Depth: 0' --resolve mail.example.org:" + port + ":" + address("mail-1") + " https://mail.example.org:" + port + path
		s.sh("mail-1", list+" --user ann:"+password, "")
		s.fails("mail-1", list, "401")
		s.fails("mail-1", list+" --user ann:wrong", "401")
		s.fails("mail-1", "curl -fsS -X PROPFIND -H 'Depth: 0' --user ann:"+password+" http://mail-1"+path, "curl: ")
	}
}

func (s *site) cyrusNeedsTLS() {
	s.sh("mail-1", `bash -c 'exec 3<>/dev/tcp/mail-1/143; head -n 1 <&3' | grep LOGINDISABLED`, "")
	list := "curl -fsS -X PROPFIND --resolve mail.example.org:8443:" + address("mail-1") + " https://mail.example.org:8443/dav/calendars"
	s.fails("mail-1", list, "401")
	s.fails("mail-1", "curl -sS http://mail-1:8008/", "curl: (7)")
}

// Without its restriction, the port would take mail for the host's own domain from anybody.
func (s *site) submissionNeedsALogin() {
	send := "echo 'Subject: hello' | curl -sS --ssl-reqd --insecure smtp://" + address("mail-1") + ":587/client.example.org " +
		"--mail-from ann@example.org --mail-rcpt ann@localhost -T -"
	s.sh("mail-1", "useradd ann; echo ann:"+password+" | chpasswd", "")
	s.fails("mail-1", send, "554")
	s.sh("mail-1", send+" --user ann:"+password, "")
}

func (s *site) storeNeedsALogin() {
	query := "psql -c 'SELECT 1' 'postgresql://stalwart:" + password + "@store.example.org/stalwart?sslrootcert=store.crt&sslmode="
	s.sh("store", query+"verify-full'", "")
	s.fails("store", query+"disable'", "no encryption")
	const ping = "redis-cli -e -h store.example.org"
	s.sh("store", ping+" --tls -a "+password+" ping", "")
	s.fails("store", ping+" --tls ping", "NOAUTH")
	s.fails("store", ping+" -a "+password+" ping", "")
}
