// Package setfile owns the file with the last state from the members, so that a restarted agent can work
// without them. It is readable text: a first line with a checksum, then three lines of JSON. They are the
// member's Welcome, the set, and the mode that the agent claimed when it received the set. The package
// must not know which set is newer.
package setfile

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"roster/proto/atomicfile"
	v1 "roster/proto/roster/v1"
)

// Name is the name of the file in the data folder.
const Name = "set"

// maxSize is the largest file that is read.
const maxSize = 16 << 20

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// format is the number in the first line. New fields do not change it.
const format = 1

// Errors about the content of the file.
var (
	// ErrUnmarkedEmpty means that a set may be a mistake.
	ErrUnmarkedEmpty = errors.New("the set has no assignments but is not marked as empty")
	ErrDamaged       = errors.New("the cached set is damaged")
	errNewer         = errors.New("a newer version of Roster wrote the cached set")
)

// Content is the state that an agent stores on disk: its cluster and its set.
type Content struct {
	// Welcome has the cluster's id, name and members. It is nil if the agent
	// was never in a cluster.
	Welcome *v1.Welcome
	// Set is nil if the agent never had one.
	Set *v1.AssignmentSet
	// Claimed has the mode that the agent claimed when it received the set.
	Claimed *v1.NodeClaims
}

func encode(m Content) ([]byte, error) {
	var body bytes.Buffer
	for _, part := range []proto.Message{m.Welcome, m.Set, m.Claimed} {
		text, err := protojson.Marshal(part)
		if err != nil {
			return nil, err
		}
		body.Write(text)
		body.WriteByte('\n')
	}
	head := fmt.Sprintf("roster agent %d %t %t %08x\n", format, m.Welcome != nil, m.Set != nil, crc32.Checksum(body.Bytes(), castagnoli))
	return append([]byte(head), body.Bytes()...), nil
}

func decode(text []byte) (Content, error) {
	head, body, ok := bytes.Cut(text, []byte("\n"))
	if !ok {
		return Content{}, fmt.Errorf("%w: it has no second line", ErrDamaged)
	}
	var version int
	var welcomed, held bool
	var sum uint32
	if _, err := fmt.Sscanf(string(head), "roster agent %d %t %t %x", &version, &welcomed, &held, &sum); version > format {
		return Content{}, fmt.Errorf("%w: it has format %d, and this version reads format %d", errNewer, version, format)
	} else if err != nil || version != format {
		return Content{}, fmt.Errorf("%w: its first line cannot be read", ErrDamaged)
	}
	if got := crc32.Checksum(body, castagnoli); got != sum {
		return Content{}, fmt.Errorf("%w: checksum is %08x, written was %08x", ErrDamaged, got, sum)
	}
	lines := bytes.Split(body, []byte("\n"))
	if len(lines) < 3 {
		return Content{}, fmt.Errorf("%w: a line is missing", ErrDamaged)
	}
	m := Content{&v1.Welcome{}, &v1.AssignmentSet{}, &v1.NodeClaims{}}
	for i, part := range []proto.Message{m.Welcome, m.Set, m.Claimed} {
		// The checksum fits, so an unknown field is from a newer agent.
		if err := (protojson.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(lines[i], part); err != nil {
			return Content{}, fmt.Errorf("%w: %w", ErrDamaged, err)
		}
	}
	if !welcomed {
		m.Welcome = nil
	}
	if !held {
		m.Set, m.Claimed = nil, nil
	} else if len(m.Set.GetAssignments()) == 0 && !m.Set.GetEmpty() {
		return Content{}, fmt.Errorf("%w: %w", ErrDamaged, ErrUnmarkedEmpty)
	}
	return m, nil
}

// Read returns no content and no error if the file does not exist.
func Read(path string) (Content, error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Content{}, nil
	}
	if err != nil {
		return Content{}, fmt.Errorf("read the cached set: %w", err)
	}
	if info.Size() > maxSize {
		return Content{}, fmt.Errorf("%w: it has %d bytes", ErrDamaged, info.Size())
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return Content{}, fmt.Errorf("read the cached set: %w", err)
	}
	return decode(text)
}

// Write replaces the file atomically.
func Write(path string, m Content) error {
	text, err := encode(m)
	if err != nil {
		return fmt.Errorf("write the cached set: %w", err)
	}
	if err := atomicfile.Write(path, text, 0o600); err != nil {
		return fmt.Errorf("write the cached set: %w", err)
	}
	return nil
}
