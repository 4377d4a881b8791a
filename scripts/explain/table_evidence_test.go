package explain

// evidenceTable has the rows that test which evidence the last screen shows.
var evidenceTable = []row{}
