// SPDX-License-Identifier: Apache-2.0

// Command schemas reads a cluster's OpenAPI v2 document from its standard input
// and writes a strict JSON schema for each kind into a folder, named so that
// kubeconform finds it with
//
//	-schema-location 'FOLDER/{{.ResourceKind}}{{.KindSuffix}}.json'
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

type object = map[string]any

const ref = "#/definitions/"

// tighten changes a definition in place: no property but those named, null
// where a property may be left out, and numbers where the API takes both.
func tighten(name string, d object) {
	switch {
	case strings.HasSuffix(name, ".Quantity"), d["format"] == "int-or-string":
		d["type"] = []string{"string", "number"}
		delete(d, "format")
	case d["properties"] != nil && d["x-kubernetes-preserve-unknown-fields"] != true:
		d["additionalProperties"] = false
	}
	required := map[string]bool{}
	names, _ := d["required"].([]any)
	for _, n := range names {
		required[n.(string)] = true
	}
	props, _ := d["properties"].(object)
	for n, p := range props {
		p := p.(object)
		tighten("", p)
		if required[n] {
			continue
		}
		if t, ok := p["type"].(string); ok {
			p["type"] = []string{t, "null"}
		} else if r, ok := p["$ref"]; ok {
			props[n] = object{"anyOf": []any{object{"$ref": r}, object{"type": "null"}}}
		}
	}
	for _, k := range []string{"items", "additionalProperties"} {
		if p, ok := d[k].(object); ok {
			tighten("", p)
		}
	}
}

// collect adds to out every definition that v refers to.
func collect(v any, all, out object) {
	switch v := v.(type) {
	case object:
		if r, ok := v["$ref"].(string); ok {
			if n := strings.TrimPrefix(r, ref); out[n] == nil {
				out[n] = all[n]
				collect(all[n], all, out)
			}
		}
		for _, x := range v {
			collect(x, all, out)
		}
	case []any:
		for _, x := range v {
			collect(x, all, out)
		}
	}
}

func run(dir string) error {
	var doc struct{ Definitions object }
	if err := json.NewDecoder(os.Stdin).Decode(&doc); err != nil {
		return err
	}
	all := doc.Definitions
	for n, d := range all {
		tighten(n, d.(object))
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for n, d := range all {
		kinds, _ := d.(object)["x-kubernetes-group-version-kind"].([]any)
		if len(kinds) != 1 {
			continue
		}
		k := kinds[0].(object)
		file := strings.ToLower(k["kind"].(string))
		if g, _, _ := strings.Cut(k["group"].(string), "."); g != "" {
			file += "-" + g
		}
		used := object{}
		collect(object{"$ref": ref + n}, all, used)
		b, err := json.Marshal(object{"$ref": ref + n, "definitions": used})
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, file+"-"+k["version"].(string)+".json"), b, 0o644); err != nil {
			return err
		}
	}
	return nil
}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: schemas FOLDER <openapi-v2.json")
		os.Exit(2)
	}
	if err := run(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
