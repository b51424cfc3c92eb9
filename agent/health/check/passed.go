package check

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"

	"roster/proto/atomicfile"
)

// Fingerprint returns a hash of the config of a check.
func Fingerprint(command []string, user, passwordFile string) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q", command, user, passwordFile)))
}

// ReadRecord returns the fingerprint of the config that has last passed, or "" if none has.
func ReadRecord(path string) (string, error) {
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", fmt.Errorf("check: read what it remembers: %w", err)
	}
	return string(text), nil
}

// WriteRecord stores that the config with a fingerprint has passed.
func WriteRecord(path, fingerprint string) error {
	if err := atomicfile.Write(path, []byte(fingerprint), 0o600); err != nil {
		return fmt.Errorf("remember that the check passed: %w", err)
	}
	return nil
}
