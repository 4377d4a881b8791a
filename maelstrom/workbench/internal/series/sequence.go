package workbench

import (
	"context"
	"io"
)

// runSequence runs up to o.TestCount tests with consecutive seeds, until one is not valid. An error
// belongs to the last result.
func runSequence(ctx context.Context, o Options, text io.Writer) ([]Result, error) {
	var results []Result
	for range o.TestCount {
		result, err := Run(ctx, o, text)
		results = append(results, result)
		if err != nil || result.ExitCode() != ExitValid {
			return results, err
		}
		o.Seed = result.Options.Seed + 1
	}
	return results, nil
}
