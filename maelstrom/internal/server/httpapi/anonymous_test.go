package httpapi

import (
	"testing"

	"maelraft/internal/base/naming"
)

// Otherwise these clients would displace the named ones from the nodes' history.
func TestNodesRecognizeAnonymousClients(t *testing.T) {
	clients := anonymousClients{suffix: newSuffix()}
	if name := clients.get().name; !naming.IsAnonymous(name) {
		t.Errorf("%s passes for a named client", name)
	}
}
