package service

// Exchange is the service for Outlook and phones: EWS, ActiveSync, MAPI over HTTP and the offline
// address book.
const Exchange = "exchange"

// The paths that clients of two of these protocols ask for.
const (
	ActiveSyncPath = "/Microsoft-Server-ActiveSync"
	EWSPath        = "/EWS/Exchange.asmx"
)

// ExchangeFolders returns the first part of each path of Exchange, in lower case. Clients write them
// in any case of letters. /autodiscover is not among them, since clients of IMAP ask for it too.
func ExchangeFolders() []string {
	return []string{"/ews", "/mapi", "/microsoft-server-activesync", "/oab"}
}
