package check

import (
	"errors"
	"fmt"
	"slices"
)

// Options selects the histories to check and the rules. The tags make it a kong command.
type Options struct {
	// Files are the paths of the histories. The path "-" stands for the standard input.
	Files []string `help:"History files in EDN, JSON or Jepsen's text lines, optionally gzipped; - for stdin; or run directories such as store/latest. For a directory, the verdict includes the failures that the test recorded there, such as crashes." arg:"" name:"file"`
	// Workload and ConsistencyModels override what the files record. Maelstrom records them only
	// in its log, but the workload can usually be inferred from the operations.
	Workload          string `help:"Workload of the history. Default: the one that the run's files record, or that the operations identify." short:"w" placeholder:"NAME"`
	ConsistencyModels string `help:"Consistency models that transactions must satisfy. Default: those that the run's files record, or strict-serializable." placeholder:"NAMES"`
	// Conventions is "maelstrom" or "jepsen" to override the recognized origin of the files.
	Conventions string `help:"Judge registers and transactions as from 'maelstrom', or as from another 'jepsen' test, Knossos or Elle. Default: recognized from the file." placeholder:"NAME"`
	// InitialValue is the JSON of the value with which each register starts, or "" if it is empty.
	InitialValue string `help:"Value with which each register starts, such as 0 or '\"\"'. Default: it starts empty." placeholder:"VALUE"`
	// KeyField is history.Reader.KeyField.
	KeyField string `help:"Field of an event that holds the key of a register, or 'none'. Default: key or k." placeholder:"NAME"`
	// MaelstromQuirks makes the official verdict the one that counts.
	MaelstromQuirks bool `help:"Use Maelstrom's verdict instead of the strict one."`
	// Raft also checks the stored messages of each run.
	Raft bool `help:"Check the messages of a stored run again, and require that the rules of Raft can be checked. Needs run directories."`
	// Quiet leaves only the final verdict line.
	Quiet bool `help:"Print only the verdict line."`
}

// Validate returns an error if the options do not fit together.
func (o Options) Validate() error {
	if !slices.Contains([]string{"", Maelstrom, Jepsen}, o.Conventions) {
		return fmt.Errorf("--conventions must be %s or %s, got %q",
			Maelstrom, Jepsen, o.Conventions)
	}
	i := slices.Index(o.Files, Stdin)
	if i >= 0 && slices.Contains(o.Files[i+1:], Stdin) {
		return errors.New("the standard input (-) can be read only once")
	}
	return nil
}
