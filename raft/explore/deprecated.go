package explore

// Tick is how much time passes in each of the steps that [Bounds.Ticks] counts.
//
// Deprecated: A search needs only the number of ticks. Their length may change.
const Tick = tickLength
