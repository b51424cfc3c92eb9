package http

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"
)

// deadlineRecorder is an answer that records its deadlines.
type deadlineRecorder struct {
	*httptest.ResponseRecorder
	read, write time.Time
}

func (d *deadlineRecorder) SetReadDeadline(t time.Time) error  { d.read = t; return nil }
func (d *deadlineRecorder) SetWriteDeadline(t time.Time) error { d.write = t; return nil }

// body records the deadline whenever it is read.
type body struct {
	io.Reader
	read func()
}

func (b body) Read(p []byte) (int, error) {
	b.read()
	return b.Reader.Read(p)
}

func TestABodyHasADeadlineAndTheCallAfterItHasNone(t *testing.T) {
	w := &deadlineRecorder{ResponseRecorder: httptest.NewRecorder()}
	reads, called := 0, false
	r := httptest.NewRequestWithContext(t.Context(), "POST", "/", body{strings.NewReader("{}"), func() {
		if reads++; w.read.IsZero() {
			t.Error("the body is read without a deadline")
		}
	}})
	withDeadlines(readBodyFirst(http.HandlerFunc(func(answer http.ResponseWriter, r *http.Request) {
		called = true
		if text, err := io.ReadAll(r.Body); string(text) != "{}" || err != nil || !w.read.IsZero() {
			t.Errorf("called with %q, %v, to be read until %v", text, err, w.read)
		}
		w.write = time.Time{}
		if _, err := answer.Write([]byte("x")); err != nil || w.write.IsZero() {
			t.Errorf("the answer is written without a deadline: %v", err)
		}
		w.write = time.Time{}
		if answer.(http.Flusher).Flush(); w.write.IsZero() || !w.Flushed {
			t.Error("the answer is flushed without a deadline")
		}
	}))).ServeHTTP(w, r)
	if reads == 0 || !called {
		t.Errorf("%d reads, called %v", reads, called)
	}
}

func TestABodyThatTakesTooLongIsRefused(t *testing.T) {
	w := &deadlineRecorder{ResponseRecorder: httptest.NewRecorder()}
	late := io.MultiReader(strings.NewReader("{"), failingReader{os.ErrDeadlineExceeded})
	readBodyFirst(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("it was called") })).
		ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), "POST", "/", late))
	if w.Code != http.StatusRequestTimeout || !strings.Contains(w.Body.String(), `"reason": "DEADLINE"`) {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}

type failingReader struct{ error }

func (f failingReader) Read([]byte) (int, error) { return 0, f.error }
