package checkpart

// Offer lets a type of a released package have parts without a new exported name. The type embeds an
// unexported alias of it.
type Offer struct{ parts []Part }

// NewOffer returns an offer of parts.
func NewOffer(parts []Part) *Offer { return &Offer{parts} }

func (o *Offer) offered() []Part { return o.parts }

// OfferedBy returns the parts of a value that embeds an Offer, and otherwise nil.
func OfferedBy(value any) []Part {
	if o, has := value.(interface{ offered() []Part }); has {
		return o.offered()
	}
	return nil
}
