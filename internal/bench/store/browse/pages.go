package browse

import (
	_ "embed" // for the templates
	"html/template"
	"net/http"
	"strings"
	"sync"

	"maelraft/internal/base/printable"
	"maelraft/internal/base/size"
)

//go:embed pages.html
var pagesText string

// pages parses the templates at their first use, so that other commands start no slower.
var pages = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"url": fileURL, "size": size.Format[int64], "count": printable.Count[int], "join": strings.Join,
	}).Parse(pagesText))
})

func render(w http.ResponseWriter, name string, data any) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_ = pages().ExecuteTemplate(w, name, data) // it fails only if the client has disconnected
}
