package mailcert

import (
	"fmt"
	"maps"
	"path/filepath"
	"time"

	"roster/agent/host/jsonfile"
)

// TrustFile says where a chain has verified, and which names had a valid certificate.
const TrustFile = "chains.json"

// What is known about a place.
const (
	// verified means that a chain has verified there. All later ones must verify too.
	verified = "verified"
	// completed is for a file to which the daemon adds the chain from another source.
	completed = "completed"
	// wasValid is for the names of a certificate for SNI, once its dates were valid.
	wasValid = "was valid"
)

// trust decides which chains are broken. Clients may trust an authority that this host does not know, so
// a chain is broken only where an earlier one has verified.
type trust struct {
	verifier
	path string
	// places has verified or completed, by the place of a file or of a handshake. It has wasValid by names.
	places  map[string]string
	unsaved bool
}

func readTrust(dir string) *trust {
	t := &trust{path: filepath.Join(dir, TrustFile)}
	if jsonfile.Read(t.path, &t.places) != nil || t.places == nil {
		t.places = make(map[string]string) // the next chain that verifies replaces a damaged record
	}
	return t
}

// chainFaults says which chains of a pair clients refuse.
type chainFaults struct {
	served, file bool
	// otherNames means that clients accept the served one, and that the file has none of its names.
	otherNames bool
}

// judge learns from a pair, and returns its faults.
func (t *trust) judge(p pair, now time.Time) chainFaults {
	servedVerifies, servedKnown := t.verify(p.served.chain, now)
	fileVerifies, fileKnown := t.verify(p.file.chain, now)
	fileFails := fileKnown && !fileVerifies
	isLoaded := p.file.chain.leaf().Equal(p.served.chain.leaf())
	if servedVerifies {
		t.put(p.served.place, verified)
	}
	switch isNew := t.places[p.file.place] == ""; {
	case fileVerifies:
		t.put(p.file.place, verified)
	case isNew && servedVerifies && isLoaded:
		t.put(p.file.place, completed)
	case isNew && fileFails && t.places[p.served.place] == verified:
		t.put(p.file.place, verified) // it replaces a chain that has verified
	}
	fileIsBroken := fileFails && t.places[p.file.place] == verified
	if fileIsBroken && isLoaded {
		t.put(p.served.place, verified) // a spare has started with it
	}
	return chainFaults{
		file:       fileIsBroken,
		served:     servedKnown && !servedVerifies && t.places[p.served.place] == verified,
		otherNames: servedVerifies && !isLoaded && !p.served.chain.sharesAName(p.file.chain),
	}
}

// isDialled learns from a pair, and reports whether clients are taken to ask for it. name is `certificate_name`.
// Configs often keep the expired certificate of a former customer, so another name counts only once it was valid.
func (t *trust) isDialled(p pair, name string, now time.Time) bool {
	if p.isUsual || name != "" {
		return p.isUsual
	}
	names := fmt.Sprint("names ", p.file.Names)
	for _, c := range []chain{p.served.chain, p.file.chain} {
		// A name may inherit the default certificate for its second type of key.
		if c.hasName(p.file.sampleName()) && validity(c.leaf(), now).Accepted() {
			t.put(names, wasValid)
		}
	}
	return t.places[names] == wasValid
}

func (t *trust) put(place, state string) {
	if t.places[place] != state {
		t.places[place], t.unsaved = state, true
	}
}

// toSave returns the record if it has changed since the last call, or else nil.
func (t *trust) toSave() map[string]string {
	if !t.unsaved {
		return nil
	}
	t.unsaved = false
	return maps.Clone(t.places)
}
