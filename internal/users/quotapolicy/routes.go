package quotapolicy

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// RoutesFile is the name of the file in which the agent keeps Routes, as JSON.
const RoutesFile = "quota-routes"

// Routes has the address of the quota-status for each group.
type Routes struct {
	By v1.Grouping
	To [usergroup.Count]string
	// TestsTo is the address for the names in Tests.
	Tests   usergroup.Tests `json:",omitempty"`
	TestsTo string          `json:",omitempty"`
}

func readRoutes(dir string) (r Routes, changed time.Time, err error) {
	file, err := os.Open(filepath.Join(dir, RoutesFile))
	if err != nil {
		return r, changed, err
	}
	defer func() { _ = file.Close() }()
	info, err := file.Stat()
	if err != nil {
		return r, changed, err
	}
	err = json.NewDecoder(file).Decode(&r)
	return r, info.ModTime(), err
}

var tag = regexp.MustCompile(`\+[^@]*`)

// nodesFor returns the node of a recipient under Dovecot's default rules for names, and all other nodes.
func (r *Routes) nodesFor(recipient string) (likely string, others []string) {
	user := strings.ToLower(tag.ReplaceAllString(recipient, ""))
	to := r.To[:]
	if r.Tests != "" {
		to = append(to, r.TestsTo)
	}
	likely = to[r.Tests.Of(r.By, user)]
	for _, address := range to {
		if address != likely && !slices.Contains(others, address) {
			others = append(others, address)
		}
	}
	return likely, others
}
