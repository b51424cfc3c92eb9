package location

import (
	"errors"
	"fmt"
	"strings"

	"roster/internal/slice"
	"roster/proto/english"
)

var (
	// ErrSyntax means that a text is neither a region nor a zone.
	ErrSyntax = errors.New("not a place")
	// ErrUnknown means that no node is in a place with this name.
	ErrUnknown = errors.New("unknown place")
	// ErrAmbiguous means that several regions have a zone with this name.
	ErrAmbiguous = errors.New("ambiguous zone")
)

// Parse reads a place in the form that [Place.String] returns. A zone without a region
// may be written `zone:1` or `zone:/1`.
func Parse(text string) (Place, error) {
	kind, name, _ := strings.Cut(text, ":")
	region, zone, qualified := strings.Cut(name, "/")
	switch {
	case kind == "region" && name != "":
		return Place{Region: name}, nil
	case kind == "zone" && !qualified && name != "":
		return Place{Zone: name}, nil
	case kind == "zone" && zone != "":
		return Place{Region: region, Zone: zone}, nil
	}
	return Place{}, &placeError{ErrSyntax, fmt.Sprintf("%.80q is not a place; fix: write region:NAME or zone:REGION/ZONE", text)}
}

// Resolve parses a place that a person typed and finds it among the known places.
// `zone:1` matches a zone of any region, if only one region has a zone 1.
func Resolve(text string, known []Place) (Place, error) {
	wanted, err := Parse(text)
	if err != nil {
		return Place{}, err
	}
	anyRegion := wanted.Zone != "" && !strings.Contains(text, "/")
	found := slice.Filter(known, func(p Place) bool { return p == wanted || anyRegion && p.Zone == wanted.Zone })
	switch len(found) {
	case 0:
		return Place{}, &placeError{ErrUnknown, fmt.Sprintf("no node is in %s %.80s", wanted.Kind(), wanted.Name())}
	case 1:
		return found[0], nil
	}
	return Place{}, &placeError{ErrAmbiguous, ambiguous(wanted.Zone, found)}
}

// ambiguous returns the error text. It names the regions that have a zone with this
// name, and the unambiguous form of each zone.
func ambiguous(zone string, found []Place) string {
	var regions, fixes []string
	outside := ""
	for _, p := range found {
		if p.Region == "" {
			outside = " and outside all regions"
		} else {
			regions = append(regions, p.Region)
		}
		fixes = append(fixes, "zone:"+p.Region+"/"+p.Zone)
	}
	return fmt.Sprintf("zone %s is in %s %s%s; fix: write %s", zone,
		english.Form(len(regions), "region", "regions"), english.And(regions), outside, english.Or(fixes))
}

// placeError is an error with its own text. Its kind is one of the errors above, for
// errors.Is.
type placeError struct {
	kind    error
	message string
}

func (e *placeError) Error() string { return e.message }
func (e *placeError) Unwrap() error { return e.kind }
