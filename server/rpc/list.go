package rpc

import (
	"encoding/base64"
	"iter"
	"slices"
	"sort"

	"google.golang.org/protobuf/proto"

	"roster/server/rpc/rpcerror"
)

// largestPage is the maximum size of a page, in bytes. It leaves room for the texts of
// reasons, which are added later: by default, gRPC clients accept at most 4 MiB.
const largestPage = 1 << 20

// listRequest is a paginated request.
type listRequest interface {
	GetPageSize() int32
	GetPageToken() string
}

// pageOf returns the requested page of items, and the token for the next page. items must
// be sorted by key. The token holds the key of the last item sent, so insertions and
// deletions between two requests do not skip or repeat other items.
func pageOf[T proto.Message](items []T, key func(T) string, r listRequest) (page []T, next string, err error) {
	return pageFrom(func(last string) iter.Seq[T] { return slices.Values(itemsFrom(items, key, last)) }, key, r)
}

// pageFrom is like pageOf, for items that are made for the answer. It makes only those of
// the page. from returns the items in order, and may leave out those with keys before last.
func pageFrom[T proto.Message](from func(last string) iter.Seq[T], key func(T) string, r listRequest) (page []T, next string, err error) {
	last, err := lastSent(r)
	if err != nil {
		return nil, "", err
	}
	size := 0
	for item := range from(last) {
		if len(page) == 0 && last != "" && key(item) <= last {
			continue
		}
		size += proto.Size(item)
		if n := len(page); n > 0 && (size > largestPage || r.GetPageSize() > 0 && n >= int(r.GetPageSize())) {
			return page, base64.RawURLEncoding.EncodeToString([]byte(key(page[n-1]))), nil
		}
		page = append(page, item)
	}
	return page, "", nil
}

// itemsFrom returns the sorted items without those whose keys come before first.
func itemsFrom[T any](items []T, key func(T) string, first string) []T {
	return items[sort.Search(len(items), func(i int) bool { return key(items[i]) >= first }):]
}

// lastSent returns the key in the page token of a request. It is empty if there is no
// token.
func lastSent(r listRequest) (string, error) {
	key, err := base64.RawURLEncoding.DecodeString(r.GetPageToken())
	if err != nil || r.GetPageSize() < 0 {
		return "", rpcerror.Invalid("page_size or page_token is wrong: send the next_page_token of the answer before, and a size of 0 or more")
	}
	return string(key), nil
}
