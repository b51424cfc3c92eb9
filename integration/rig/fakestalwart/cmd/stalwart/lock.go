package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// lockFiles fails if another process has the RocksDB of a config open. The data is in FAKE_STORE all the same.
func lockFiles(config string) error {
	var store struct {
		Type string `json:"@type"`
		Path string `json:"path"`
	}
	text, _ := os.ReadFile(config)
	_ = json.Unmarshal(text, &store) // the start reports both errors
	if store.Type != "RocksDb" || store.Path == "" {
		return nil
	}
	if err := os.MkdirAll(store.Path, 0o755); err != nil {
		return err
	}
	lock, err := unix.Open(filepath.Join(store.Path, "LOCK"), unix.O_CREAT|unix.O_RDWR, 0o644) // it stays open
	if err == nil {
		err = unix.Flock(lock, unix.LOCK_EX|unix.LOCK_NB)
	}
	if err != nil {
		return fmt.Errorf("lock the RocksDB in %s: %w", store.Path, err)
	}
	return nil
}
