package session

import (
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"net/http"
	"net/url"

	"roster/internal/mail/service"
)

// getInbox is the operation GetFolder of EWS (MS-OXWSFOLD §3.1.4.6).
const getInbox = xml.Header + `<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"` +
	` xmlns:m="http://schemas.microsoft.com/exchange/services/2006/messages"` +
	` xmlns:t="http://schemas.microsoft.com/exchange/services/2006/types">` +
	`<s:Header><t:RequestServerVersion Version="Exchange2010_SP2"/></s:Header>` +
	`<s:Body><m:GetFolder><m:FolderShape><t:BaseShape>Default</t:BaseShape></m:FolderShape>` +
	`<m:FolderIds><t:DistinguishedFolderId Id="inbox"/></m:FolderIds></m:GetFolder></s:Body></s:Envelope>`

// VisitExchange logs in by ActiveSync, and opens the inbox by EWS. It sends no command of ActiveSync,
// since that would register a device. A server without EWS passes with the login.
func (c *Client) VisitExchange(ctx context.Context) error {
	w, err := c.openWeb(ctx, func(w *web) error {
		_, err := w.do(http.MethodOptions, &url.URL{Path: cmp.Or(c.Endpoint.GetPath(), service.ActiveSyncPath)}, nil, nil)
		return err
	})
	if err != nil {
		return err
	}
	defer w.Close()
	page, err := w.do(http.MethodPost, &url.URL{Path: service.EWSPath}, contentType("text/xml; charset=utf-8"), []byte(getInbox))
	if isNoSuchPage(err) {
		return nil
	}
	if err != nil {
		return at(stepRead, err)
	}
	var answer struct {
		Code string `xml:"Body>GetFolderResponse>ResponseMessages>GetFolderResponseMessage>ResponseCode"`
	}
	if xml.Unmarshal(page.body, &answer) != nil || answer.Code != "NoError" {
		return at(stepRead, errors.New("GetFolder: "+cmp.Or(answer.Code, "the answer is not EWS")))
	}
	return nil
}
