package checker

// Table shows the data involved in an anomaly.
type Table struct {
	Caption string `json:"caption"`
	// Head holds the column headings. The first is that of the row names.
	Head []string `json:"head"`
	Rows []Row    `json:"rows"`
}

// Row is a line of a table.
type Row struct {
	Name  string `json:"name"`
	Cells []Cell `json:"cells"`
}

// Cell is one value in a Row.
type Cell struct {
	Text string `json:"text"`
	// Wrong highlights a cell that shows the anomaly.
	Wrong bool `json:"wrong,omitempty"`
}
