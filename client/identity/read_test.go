package identity

import (
	"os"
	"path/filepath"
	"testing"
)

func TestAFileThatIsTooLargeIsNotRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "large")
	if err := os.WriteFile(path, make([]byte, maxFile+1), 0o600); err != nil {
		t.Fatal(err)
	}
	if content, err := readFile(path); err == nil || content != nil {
		t.Errorf("%d bytes, %v", len(content), err)
	}
}
