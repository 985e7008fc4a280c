// SPDX-License-Identifier: Apache-2.0
// Configuration files as flat lists of (key, value, line). Two syntaxes: YAML (`.yaml`, `.yml`) and
// the properties files of Java (every other name, e.g. RocketMQ's `broker.conf`).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry::config {

struct Entry {
  std::string key;
  std::string value;
  int line = 0;  // the key's 1-based line; 0 if not from a file
};

// Syntax of java.util.Properties.load: `=`, `:` or blanks end the key, `#` and `!` start comment
// lines, a trailing backslash continues the line, \t \n \r \f and \uXXXX are escapes. Text is read
// as UTF-8. Of a repeated key the last value counts. Errors: a malformed \uXXXX, with its line.
Result<std::vector<Entry>> parse_properties(std::string_view text);

// Writes one `key=value` line so that parse_properties (and Java) reads the same text back.
void append_property(std::string& out, std::string_view key, std::string_view value);

// A YAML mapping of keys to scalars; a sequence of scalars becomes one text with `;` between them.
// Errors: bad syntax, nesting, a repeated key — each with its line.
Result<std::vector<Entry>> parse_yaml(std::string_view text);

enum class Syntax { kProperties, kYaml };

// Chooses the syntax by the file's name.
Syntax syntax_of(std::string_view path);

// Returns `text` with `key` set to `value`, preserving comments, order and all other keys. Used to
// write run-time changes back to the file. Fails with kUnsupported if the file's layout does not
// allow the edit (e.g. YAML with all keys on one line).
Result<std::string> set_value(std::string_view text, Syntax syntax, std::string_view key,
                              std::string_view value);

// Parses `text` as the file `path`, whose name selects the syntax and appears in error messages.
Result<std::vector<Entry>> parse_entries(const std::string& path, std::string_view text);

// Reads the file; error messages begin with `path` (and `:line` where known). Files over 1 MiB are
// rejected.
Result<std::vector<Entry>> load_entries(const std::string& path);

}  // namespace gantry::config
