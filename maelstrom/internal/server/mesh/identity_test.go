package mesh

import (
	"errors"
	"testing"

	"maelraft/internal/base/datadir"
)

// No release has written the member "files" without a checksum.
func TestIdentityWithoutItsChecksum(t *testing.T) {
	for text, isDamaged := range map[string]bool{
		`{"id":"a","peers":{}}`: false,
		`{"id":"a","peers":{},"started":true,"files":["lineage.json"]}`: true,
	} {
		dir := t.TempDir()
		if err := datadir.ReplaceFile(dir, identityFile, []byte(text)); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadIdentity(dir); errors.As(err, new(*datadir.DamageError)) != isDamaged {
			t.Errorf("%s: got %v", text, err)
		}
	}
}
