package mailbox

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"os"
	"path"
	"sync"

	"golang.org/x/net/webdav"
)

// FilesPath is the path of the only folder of WebDAV.
const FilesPath = "/dav/"

const (
	maxFiles    = 256
	maxFileSize = 64 << 10
)

// folder has the files of WebDAV.
type folder struct {
	mu      sync.Mutex
	handler webdav.Handler
}

func newFolder() *folder {
	return &folder{handler: webdav.Handler{Prefix: path.Clean(FilesPath), FileSystem: webdav.NewMemFS(), LockSystem: webdav.NewMemLS()}}
}

// webdav needs no login. It leaves out the methods with which a client could exceed the limits.
func (s *Server) webdav() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("OPTIONS /", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("DAV", "1, 2, calendar-access, addressbook") // as the builtin driver answers
		w.Header().Set("Allow", "OPTIONS, GET, HEAD, PROPFIND, PUT, DELETE")
	})
	for _, method := range []string{"GET", "PROPFIND", "PUT", "DELETE"} {
		mux.Handle(method+" "+FilesPath+"{file}", s.withStore(serveFile))
	}
	// Every other path stands for the folder.
	mux.HandleFunc("GET /", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "the files are in "+FilesPath+"\n") // the client may be gone
	})
	mux.Handle("PROPFIND /", s.withStore(func(w http.ResponseWriter, r *http.Request, store *Store) {
		r.URL.Path = FilesPath
		serveFile(w, r, store)
	}))
	return mux
}

// serveFile reads the whole request first, so that a slow client does not hold the folder.
func serveFile(w http.ResponseWriter, r *http.Request, store *Store) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxFileSize))
	if err != nil {
		http.Error(w, err.Error(), http.StatusRequestEntityTooLarge)
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	store.files.ServeHTTP(w, r)
}

func (f *folder) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if r.Method == http.MethodPut && !f.hasRoomFor(r.Context(), r.PathValue("file")) {
		http.Error(w, "the folder is full", http.StatusInsufficientStorage)
		return
	}
	f.handler.ServeHTTP(w, r)
}

func (f *folder) hasRoomFor(ctx context.Context, name string) bool {
	if _, err := f.handler.FileSystem.Stat(ctx, name); err == nil {
		return true
	}
	root, err := f.handler.FileSystem.OpenFile(ctx, "/", os.O_RDONLY, 0)
	if err != nil {
		return false
	}
	defer func() { _ = root.Close() }() // it was only read
	files, err := root.Readdir(0)
	return err == nil && len(files) < maxFiles
}
