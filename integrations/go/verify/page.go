package verify

import (
	"bytes"
	"encoding/base64"
	"errors"
	"unicode/utf8"

	"quantum-audit-trail.example/qat/internal/ijson"
)

// openPage extracts the files of a proof from an HTML page. The page's own code is never run.
func openPage(page []byte) (source, error) {
	_, data, found := bytes.Cut(page, []byte(`<script type="application/json" id="proofs">`))
	data, _, closed := bytes.Cut(data, []byte("</script>"))
	if !found || !closed {
		return nil, errors.New(`it is not a proof, or is truncated. "qat prove" writes a directory, ` +
			"a .zip or an .html file: give the whole directory, not a file in it")
	}
	if !utf8.Valid(page) {
		return nil, errors.New("the page is not UTF-8")
	}
	o := ijson.Parse(data, "page").Object()
	files := map[string][]byte{
		// The page escapes characters that could end the script element, so its spelling is not the canonical one.
		setFile:    o.Get("proofs").Object().Canonical(),
		policyFile: []byte(o.Get("policy").Str()),
	}
	if updates := o.Get("updates"); updates.Kind() == '"' {
		files[updatesFile] = read64(updates, base64.StdEncoding)
	}
	if more := o.Get("moreUpdates"); more.Exists() {
		number := 1
		for item := range more.Items(0, maxUpdatesFiles-1) {
			number++
			files[updatesFileName(number)] = read64(item, base64.StdEncoding)
		}
	}
	if anchors := o.Get("anchors"); anchors.Kind() == '"' {
		files[anchorsFile] = []byte(anchors.Str())
	}
	if complete := o.Get("complete"); complete.Exists() {
		files[completeFile] = complete.Object().Canonical()
	}
	return inMemory(files), o.Err()
}
