package doveconf

import "testing"

func TestAValueOfSeveralLinesIsOneSetting(t *testing.T) {
	const query = "SELECT home FROM users\n  WHERE name = '%{user}' AND json LIKE ' {\n}\n# no comment"
	root := Parse("userdb sql {\n  query = <<EOD\n" + query + "\nEOD\n  driver = sql\n}\nssl = no\n")
	db := root.Find("userdb", "sql")
	if db.Get("query") != query || db.Get("driver") != "sql" || len(db.Values) != 2 || root.Get("ssl") != "no" {
		t.Errorf("%+v in %+v", db, root)
	}
}
