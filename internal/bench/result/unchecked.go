package result

// Unchecked is something that a result does not cover, even if it is valid.
type Unchecked struct {
	// Name is stable, as in "power-cut". Several entries of a list may have the same.
	Name string `json:"name"`
	// Text has whole sentences, and may be reworded.
	Text string `json:"text"`
}
