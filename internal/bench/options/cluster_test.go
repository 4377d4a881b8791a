package options

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestManualListsTheRemoteFaults(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/bench/testing.md")
	if err != nil {
		t.Fatal(err)
	}
	_, sentence, _ := strings.Cut(string(page), "The available ones are")
	sentence, _, _ = strings.Cut(sentence, ".")
	var listed []string
	for _, name := range regexp.MustCompile("`(.+?)`").FindAllStringSubmatch(sentence, -1) {
		listed = append(listed, name[1])
	}
	if !slices.Equal(listed, remoteFaults) {
		t.Errorf("docs/bench/testing.md lists for --cluster\n%v, want\n%v", listed, remoteFaults)
	}
}
