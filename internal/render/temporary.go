package render

import (
	"bytes"
	"crypto/sha256"
	"os"
	"path/filepath"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/proto/atomicfile"
	v1 "roster/proto/roster/v1"
)

// Members lower some weights for a while, during planned work or to even out sessions. If the members are lost
// meanwhile, the renderer must end that by itself.

// temporaryFor is how long such a weight lasts after the last word from its source.
const temporaryFor = 15 * time.Second

func isTemporary(s *v1.BackendServer) bool { return s.GetLastingWeight() > 0 }

func hasTemporaryWeights(traffic *v1.Traffic) bool {
	return slices.ContainsFunc(traffic.GetBackends(), func(b *v1.Backend) bool { return slices.ContainsFunc(b.GetServers(), isTemporary) })
}

// withLastingWeights returns backends without their temporary weights.
func withLastingWeights(traffic *v1.Traffic) *v1.Traffic {
	if !hasTemporaryWeights(traffic) {
		return traffic
	}
	traffic = proto.CloneOf(traffic)
	for _, b := range traffic.GetBackends() {
		for _, s := range b.GetServers() {
			if isTemporary(s) {
				s.Weight, s.LastingWeight = s.GetLastingWeight(), 0
			}
		}
	}
	return traffic
}

// temporary has the members' last answer for as long as a file may have temporary weights. It keeps a copy beside
// that file, for a renderer that restarts.
//
// The copy begins with the hashes of two texts: the file's, and the one that is about to replace it. With any
// other text, somebody else has written the file since, and the copy is out of date.
type temporary struct {
	// path is that of the copy, or empty. saved is its content.
	path  string
	saved []byte
	// lasting is that answer without the temporary weights, or nil. It arrived at answered.
	lasting  *v1.Traffic
	answered time.Time
}

// loadTemporary returns what an earlier renderer has saved for the file at a path, which has a text.
func loadTemporary(path string, text []byte) *temporary {
	t := &temporary{answered: time.Now()}
	if path == "" {
		return t
	}
	t.path = filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".weights")
	t.saved, _ = os.ReadFile(t.path) // there usually is none
	if len(t.saved) < 2*sha256.Size {
		return t
	}
	old, next, answer := t.saved[:sha256.Size], t.saved[sha256.Size:2*sha256.Size], t.saved[2*sha256.Size:]
	isOfFile := bytes.Equal(old, hashOf(text)) || bytes.Equal(next, hashOf(text))
	if lasting := new(v1.Traffic); isOfFile && proto.Unmarshal(answer, lasting) == nil {
		t.lasting = lasting
	}
	return t
}

// follow takes an answer whose text is about to replace the old one.
func (t *temporary) follow(traffic *v1.Traffic, old, next []byte) {
	t.answered = time.Now()
	mayHaveSome := t.lasting != nil && !bytes.Equal(old, next)
	if mayHaveSome || hasTemporaryWeights(traffic) {
		t.lasting = withLastingWeights(traffic)
		t.save(old, next)
		return
	}
	if t.lasting = nil; t.saved != nil && os.Remove(t.path) == nil {
		t.saved = nil
	}
}

// save writes the copy. After an error the file is still rendered, and the next call tries again.
func (t *temporary) save(old, next []byte) {
	if t.path == "" {
		return
	}
	content, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(slices.Concat(hashOf(old), hashOf(next)), t.lasting)
	if err == nil && !bytes.Equal(content, t.saved) && atomicfile.Write(t.path, content, 0o600) == nil {
		t.saved = content
	}
}

// expired returns the backends that must replace those with temporary weights now, or nil.
func (t *temporary) expired() *v1.Traffic {
	if time.Since(t.answered) < temporaryFor {
		return nil
	}
	return t.lasting
}

func hashOf(text []byte) []byte {
	sum := sha256.Sum256(text)
	return sum[:]
}
