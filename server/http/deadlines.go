package http

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"
)

// A stalled client must not keep a request open forever. Streams have no total timeout,
// so the header, the body and each write of the response have separate deadlines.

// withDeadlines sets a deadline for reading the body and for each write of the response.
func withDeadlines(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer := &deadlineWriter{ResponseWriter: w, control: http.NewResponseController(w)}
		if r.Body != http.NoBody {
			_ = answer.control.SetReadDeadline(time.Now().Add(readTimeout)) // real connections always support deadlines
		}
		answer.extend()
		next.ServeHTTP(answer, r)
	})
}

// deadlineWriter gives each write its own deadline.
type deadlineWriter struct {
	http.ResponseWriter
	control *http.ResponseController
}

func (a *deadlineWriter) extend() {
	_ = a.control.SetWriteDeadline(time.Now().Add(writeTimeout)) // as above
}

func (a *deadlineWriter) Write(b []byte) (int, error) {
	a.extend()
	return a.ResponseWriter.Write(b)
}

func (a *deadlineWriter) WriteHeader(code int) {
	a.extend()
	a.ResponseWriter.WriteHeader(code)
}

// Flush implements http.Flusher, which streams need.
func (a *deadlineWriter) Flush() {
	a.extend()
	_ = a.control.Flush() // if it fails, the next write fails too
}

// Unwrap lets http.ResponseController find the connection.
func (a *deadlineWriter) Unwrap() http.ResponseWriter { return a.ResponseWriter }

// readBodyFirst reads the whole body before it calls next. It then removes the read
// deadline, because a watch may stay open without limit.
func readBodyFirst(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
		switch late, is := errors.AsType[net.Error](err); {
		case is && late.Timeout():
			refuse(w, http.StatusRequestTimeout, "deadline_exceeded", "DEADLINE", "the body took longer than "+readTimeout.String()+": send it at once")
		case errors.As(err, new(*http.MaxBytesError)):
			refuse(w, http.StatusBadRequest, "invalid_argument", "INVALID", fmt.Sprintf("the body is too large, over %d MiB; fix: send less in each call", maxBody>>20))
		case err != nil:
			refuse(w, http.StatusBadRequest, "invalid_argument", "INVALID", "read the body: "+err.Error())
		default:
			_ = http.NewResponseController(w).SetReadDeadline(time.Time{}) // as in withDeadlines
			r.Body = io.NopCloser(bytes.NewReader(body))
			next.ServeHTTP(w, r)
		}
	})
}
