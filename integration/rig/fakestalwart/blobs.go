package fakestalwart

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
)

// blobFile returns the place of an upload. Only uploads use a separate blob store here; mail does not.
func (p *Process) blobFile(id string) string {
	if folder := p.config().blobFolder; folder != "" {
		return filepath.Join(folder, id)
	}
	return p.Store.path("blobs", id)
}

// upload serves /jmap/upload/ACCOUNT/.
func (p *Process) upload(w http.ResponseWriter, r *http.Request) {
	content, err := io.ReadAll(r.Body)
	id := fmt.Sprintf("%x", sha256.Sum256(content))
	if err != nil || p.takesNoWrites() || p.writeBlob(id, content) != nil {
		problem(w, http.StatusInternalServerError)
		return
	}
	writeJSON(w, object{"blobId": id, "size": len(content)})
}

// writeBlob does not use the blob store for a content that the database knows.
func (p *Process) writeBlob(id string, content []byte) error {
	if p.Store.exists("known", id) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(p.blobFile(id)), 0o777); err != nil {
		return err
	}
	if err := os.WriteFile(p.blobFile(id), content, 0o666); err != nil {
		return err
	}
	_, err := p.Store.add("known/"+id, nil)
	return err
}

// download serves /jmap/download/ACCOUNT/ID/NAME.
func (p *Process) download(w http.ResponseWriter, r *http.Request) {
	content, err := os.ReadFile(p.blobFile(filepath.Base(filepath.Dir(r.URL.Path))))
	if err != nil {
		problem(w, http.StatusNotFound)
		return
	}
	_, _ = w.Write(content) // into memory
}
