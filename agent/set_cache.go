package agent

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"

	"github.com/google/renameio/v2"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
)

// cacheFile stores the last state from the members, so that a restarted agent can work
// without them. It is readable text: a first line with a checksum, then three lines of
// JSON. They are the member's Welcome, the set, and the mode that the agent claimed when
// it received the set.
const cacheFile = "set"

// maxCacheSize is the largest file that is read.
const maxCacheSize = 16 << 20

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// cacheFormat is the number in the first line. New fields do not change it.
const cacheFormat = 1

var (
	errCacheDamaged = errors.New("the cached set is damaged")
	errCacheNewer   = errors.New("a newer version of Roster wrote the cached set")
)

// cache is the state that an agent stores on disk: its cluster and its set.
type cache struct {
	// welcome has the cluster's id, name and members. It is nil if the agent
	// was never in a cluster.
	welcome *v1.Welcome
	// set is nil if the agent never had one.
	set *v1.AssignmentSet
	// claimed has the mode that the agent claimed when it received the set.
	claimed *v1.NodeClaims
}

func encodeCache(m cache) ([]byte, error) {
	var body bytes.Buffer
	for _, part := range []proto.Message{m.welcome, m.set, m.claimed} {
		text, err := protojson.Marshal(part)
		if err != nil {
			return nil, err
		}
		body.Write(text)
		body.WriteByte('\n')
	}
	head := fmt.Sprintf("roster agent %d %t %t %08x\n", cacheFormat, m.welcome != nil, m.set != nil, crc32.Checksum(body.Bytes(), castagnoli))
	return append([]byte(head), body.Bytes()...), nil
}

func decodeCache(text []byte) (cache, error) {
	head, body, ok := bytes.Cut(text, []byte("\n"))
	if !ok {
		return cache{}, fmt.Errorf("%w: it has no second line", errCacheDamaged)
	}
	var version int
	var welcomed, held bool
	var sum uint32
	if _, err := fmt.Sscanf(string(head), "roster agent %d %t %t %x", &version, &welcomed, &held, &sum); version > cacheFormat {
		return cache{}, fmt.Errorf("%w: it has format %d, and this version reads format %d", errCacheNewer, version, cacheFormat)
	} else if err != nil || version != cacheFormat {
		return cache{}, fmt.Errorf("%w: its first line cannot be read", errCacheDamaged)
	}
	if got := crc32.Checksum(body, castagnoli); got != sum {
		return cache{}, fmt.Errorf("%w: checksum is %08x, written was %08x", errCacheDamaged, got, sum)
	}
	lines := bytes.Split(body, []byte("\n"))
	if len(lines) < 3 {
		return cache{}, fmt.Errorf("%w: a line is missing", errCacheDamaged)
	}
	m := cache{&v1.Welcome{}, &v1.AssignmentSet{}, &v1.NodeClaims{}}
	for i, part := range []proto.Message{m.welcome, m.set, m.claimed} {
		// The checksum fits, so an unknown field is from a newer agent.
		if err := (protojson.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(lines[i], part); err != nil {
			return cache{}, fmt.Errorf("%w: %w", errCacheDamaged, err)
		}
	}
	if !welcomed {
		m.welcome = nil
	}
	if !held {
		m.set, m.claimed = nil, nil
	} else if len(m.set.GetAssignments()) == 0 && !m.set.GetEmpty() {
		return cache{}, fmt.Errorf("%w: %w", errCacheDamaged, errUnmarkedEmpty)
	}
	return m, nil
}

// readCache returns an empty cache and no error if the file does not exist.
func readCache(path string) (cache, error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return cache{}, nil
	}
	if err != nil {
		return cache{}, fmt.Errorf("read the cached set: %w", err)
	}
	if info.Size() > maxCacheSize {
		return cache{}, fmt.Errorf("%w: it has %d bytes", errCacheDamaged, info.Size())
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return cache{}, fmt.Errorf("read the cached set: %w", err)
	}
	return decodeCache(text)
}

// writeCache replaces the file atomically.
func writeCache(path string, m cache) error {
	text, err := encodeCache(m)
	if err != nil {
		return fmt.Errorf("write the cached set: %w", err)
	}
	if err := renameio.WriteFile(path, text, 0o600); err != nil {
		return fmt.Errorf("write the cached set: %w", err)
	}
	return nil
}
