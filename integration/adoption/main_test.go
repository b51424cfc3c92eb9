package adoption

import (
	"log"
	"os"
	"path/filepath"
	"testing"

	"roster/integration/rig/cluster"
)

func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == dockerProxy {
		log.Fatal(publish())
	}
	cluster.Main(m)
}
