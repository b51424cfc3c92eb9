package worker

import (
	"os"

	"roster/agent/host/jsonfile"
)

// mark is a flag that an empty file stores. The mark `unmanaged` must survive a reboot: if
// the agent started the operator's daemon before systemd does, it would close its ports.
type mark struct {
	path string
	set  bool
}

func readMark(path string) mark {
	_, err := os.Stat(path)
	return mark{path, err == nil}
}

func (m *mark) put(set bool) error {
	if m.set == set {
		return nil
	}
	if m.set = set; set {
		return os.WriteFile(m.path, nil, 0o600)
	}
	return jsonfile.Remove(m.path)
}
