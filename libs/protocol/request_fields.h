// SPDX-License-Identifier: Apache-2.0
// Header fields of a request, read from it into a struct and written from the struct to a command.
// The struct describes them once:
//
//   static void fields(auto& f, auto& t) {
//     f.must("topic", t.topic);     // neither missing nor empty
//     f.given("value", t.value);    // may be empty
//     f.may("isOrder", t.ordered);  // without it, t.ordered stays as it is
//     f.flag("unique", t.unique);   // is only there when it is true
//   }
//
// Fields are texts (a std::string_view points into the request), integers, bool, or a std::optional
// of these.
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/decimal.h"
#include "base/result.h"
#include "protocol/codes.h"
#include "protocol/command.h"

namespace gantry::protocol {

class FieldReader {
 public:
  explicit FieldReader(const ExtFields& ext) : ext_(ext) {}

  template <class T>
  void must(std::string_view name, T& value) {
    const std::string_view text = ext_.get(name);
    text.empty() ? note_missing(name) : read(name, text, value);
  }
  template <class Text>
  void given(std::string_view name, Text& value) {
    if (const auto text = ext_.find(name)) return read(name, *text, value);
    note_missing(name);
  }
  template <class T>
  void may(std::string_view name, T& value) {
    const std::string_view text = ext_.get(name);
    if (!text.empty()) read(name, text, value);
  }
  void flag(std::string_view name, bool& value) { may(name, value); }
  // The error for the first missing or invalid field.
  const std::optional<Error>& error() const { return error_; }

 private:
  void read(std::string_view /*name*/, std::string_view text, std::string_view& value) {
    value = text;
  }
  void read(std::string_view /*name*/, std::string_view text, std::string& value) { value = text; }
  void read(std::string_view name, std::string_view /*text*/, bool& value) {
    value = ext_.get_bool(name, value);
  }
  template <class T>
  void read(std::string_view name, std::string_view text, std::optional<T>& value) {
    read(name, text, value.emplace());
  }
  void read(std::string_view name, std::string_view text, std::integral auto& value) {
    if (!read_decimal(text, value)) note_no_number(name, text);
  }
  [[gnu::cold, gnu::noinline]] void note_missing(std::string_view name) {
    note("the custom field <" + std::string(name) + "> is null");
  }
  [[gnu::cold, gnu::noinline]] void note_no_number(std::string_view name, std::string_view text) {
    note("header field <" + std::string(name) + "> is not a number: '" + std::string(text) + "'");
  }
  void note(std::string what) {
    if (!error_) error_ = Error{ErrorCode::kInvalidArgument, std::move(what)};
  }

  const ExtFields& ext_;
  std::optional<Error> error_;
};

class FieldWriter {
 public:
  explicit FieldWriter(Command& command) : command_(command) {}

  // An empty text is left out.
  void must(std::string_view name, const auto& value) { write(name, value); }
  void may(std::string_view name, const auto& value) { write(name, value); }
  void given(std::string_view name, std::string_view value) {
    command_.with(std::string(name), std::string(value));
  }
  void flag(std::string_view name, bool value) {
    if (value) write(name, value);
  }

 private:
  void write(std::string_view name, std::string_view value) {
    if (!value.empty()) command_.with(std::string(name), std::string(value));
  }
  void write(std::string_view name, bool value) {
    command_.with(std::string(name), value ? "true" : "false");
  }
  void write(std::string_view name, std::integral auto value) {
    command_.with(std::string(name), static_cast<std::int64_t>(value));
  }
  template <class T>
  void write(std::string_view name, const std::optional<T>& value) {
    if (value) write(name, *value);
  }

  Command& command_;
};

// Errors: kInvalidArgument names the first field that is missing or not a number.
template <class Header>
Result<Header> read_fields(const CommandView& request) {
  Header header;
  FieldReader reader(request.ext);
  Header::fields(reader, header);
  if (reader.error()) return std::unexpected(*reader.error());
  return header;
}

template <class Header>
Command make_request(RequestCode code, const Header& header) {
  Command request = Command::request(to_int(code));
  FieldWriter writer(request);
  Header::fields(writer, header);
  return request;
}

}  // namespace gantry::protocol
