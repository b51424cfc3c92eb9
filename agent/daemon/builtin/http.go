package builtin

import (
	"io"
	"net/http"
	"strings"
	"time"
)

// http answers requests one after the other. While the service drains, it
// closes the connection after the next answer.
func (ses *session) http(answer func(*http.Request) *http.Response) {
	for !ses.draining() {
		_ = ses.conn.SetReadDeadline(time.Now().Add(idle))
		if ses.draining() {
			return
		}
		req, err := http.ReadRequest(ses.in)
		if err != nil {
			return
		}
		_, err = io.Copy(io.Discard, io.LimitReader(req.Body, 1<<20))
		if err != nil {
			return
		}
		res := answer(req)
		res.Proto, res.ProtoMajor, res.ProtoMinor = "HTTP/1.1", 1, 1
		res.Close = req.Close || ses.draining()
		res.Request = req
		_ = ses.conn.SetWriteDeadline(time.Now().Add(time.Minute))
		if err := res.Write(ses.conn); err != nil || res.Close {
			return
		}
	}
}

func page(code int, kind, body string) *http.Response {
	return &http.Response{
		StatusCode:    code,
		Header:        http.Header{"Content-Type": {kind}, "Server": {"roster-builtin"}},
		Body:          io.NopCloser(strings.NewReader(body)),
		ContentLength: int64(len(body)),
	}
}

// jmap serves a session resource (RFC 8620 §2). It accepts any credentials.
func jmap(req *http.Request) *http.Response {
	switch req.URL.Path {
	case "/.well-known/jmap":
		res := page(http.StatusMovedPermanently, "text/plain", "")
		res.Header.Set("Location", "/jmap")
		return res
	case "/jmap", "/jmap/session":
		if req.Header.Get("Authorization") == "" {
			res := page(http.StatusUnauthorized, "text/plain", "who are you?\n")
			res.Header.Set("WWW-Authenticate", `Basic realm="jmap"`)
			return res
		}
		return page(http.StatusOK, "application/json",
			`{"capabilities":{"urn:ietf:params:jmap:core":{}},"accounts":{},"primaryAccounts":{},"username":"","apiUrl":"/jmap","state":"0"}`+"\n")
	}
	return page(http.StatusNotFound, "text/plain", "no such page\n")
}

// webdav serves one empty collection (RFC 4918).
func webdav(req *http.Request) *http.Response {
	switch req.Method {
	case http.MethodOptions:
		res := page(http.StatusOK, "text/plain", "")
		res.Header.Set("DAV", "1, 2, calendar-access, addressbook")
		res.Header.Set("Allow", "OPTIONS, GET, HEAD, PROPFIND")
		return res
	case "PROPFIND":
		return page(http.StatusMultiStatus, "application/xml; charset=utf-8",
			`<?xml version="1.0" encoding="utf-8"?>`+"\n"+
				`<multistatus xmlns="DAV:"><response><href>/</href><propstat><prop><resourcetype><collection/></resourcetype></prop>`+
				`<status>HTTP/1.1 200 OK</status></propstat></response></multistatus>`+"\n")
	case http.MethodGet, http.MethodHead:
		return page(http.StatusOK, "text/plain", "nothing here\n")
	}
	return page(http.StatusMethodNotAllowed, "text/plain", "not built\n")
}

// exchange answers only the first request of an ActiveSync client (MS-ASHTTP §2.2.3). It accepts any credentials.
func exchange(req *http.Request) *http.Response {
	switch {
	case req.Header.Get("Authorization") == "":
		res := page(http.StatusUnauthorized, "text/plain", "who are you?\n")
		res.Header.Set("WWW-Authenticate", `Basic realm="exchange"`)
		return res
	case req.Method == http.MethodOptions:
		res := page(http.StatusOK, "text/plain", "")
		res.Header.Set("MS-ASProtocolVersions", "14.1")
		return res
	}
	return page(http.StatusMethodNotAllowed, "text/plain", "not built\n")
}
