// SPDX-License-Identifier: Apache-2.0
#include "http/message_head.h"

#include <fmt/core.h>
#include <httplib.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/ascii.h"
#include "base/decimal.h"

namespace gantry::http {
namespace {

constexpr std::size_t kHeaderLineMax = 8 << 10;

constexpr std::array<std::string_view, 9> kMethods = {
    "GET", "HEAD", "POST", "PUT", "DELETE", "CONNECT", "OPTIONS", "TRACE", "PATCH"};

constexpr std::pair<int, std::string_view> kReasonPhrases[] = {
    {200, "OK"},
    {201, "Created"},
    {202, "Accepted"},
    {204, "No Content"},
    {307, "Temporary Redirect"},
    {400, "Bad Request"},
    {401, "Unauthorized"},
    {403, "Forbidden"},
    {404, "Not Found"},
    {405, "Method Not Allowed"},
    {408, "Request Timeout"},
    {409, "Conflict"},
    {413, "Payload Too Large"},
    {414, "URI Too Long"},
    {415, "Unsupported Media Type"},
    {429, "Too Many Requests"},
    {431, "Request Header Fields Too Large"},
    {500, "Internal Server Error"},
    {501, "Not Implemented"},
    {502, "Bad Gateway"},
    {503, "Service Unavailable"},
    {504, "Gateway Timeout"},
};

// The phrase is optional in a status line, so an unlisted status has none.
std::string_view reason_phrase(int status) {
  for (const auto& [code, phrase] : kReasonPhrases) {
    if (code == status) return phrase;
  }
  return {};
}

// Removes and returns the text before the first `delimiter`, and removes the delimiter.
std::string_view take_until(std::string_view& text, char delimiter) {
  const std::string_view part = text.substr(0, text.find(delimiter));
  text.remove_prefix(std::min(part.size() + 1, text.size()));
  return part;
}

// A '%' without two hexadecimal digits stands for itself: people type topics such as %RETRY%group.
std::string percent_decode(std::string_view text, bool plus_is_space) {
  std::string decoded;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '%' && i + 2 < text.size()) {
      if (const auto byte = parse_integer<unsigned char>(text.substr(i + 1, 2), 16)) {
        decoded.push_back(static_cast<char>(*byte));
        i += 2;
        continue;
      }
    }
    decoded.push_back(plus_is_space && text[i] == '+' ? ' ' : text[i]);
  }
  return decoded;
}

void parse_target(std::string_view target, httplib::Request& request) {
  target = take_until(target, '#');
  request.path = percent_decode(take_until(target, '?'), false);
  while (!target.empty()) {
    std::string_view value = take_until(target, '&');
    const std::string_view name = take_until(value, '=');
    if (name.empty()) continue;
    request.params.emplace(percent_decode(name, true), percent_decode(value, true));
  }
}

bool parse_request_line(std::string_view line, httplib::Request& request) {
  const std::string_view method = take_until(line, ' ');
  line = trim(line);
  const std::string_view target = take_until(line, ' ');
  const std::string_view version = trim(line);
  if (std::ranges::find(kMethods, method) == kMethods.end()) return false;
  if (version != "HTTP/1.1" && version != "HTTP/1.0") return false;
  request.method = method;
  parse_target(target, request);
  return true;
}

}  // namespace

bool parse_request_head(std::string_view head, httplib::Request& request) {
  if (!parse_request_line(take_until(head, '\n'), request)) return false;
  while (!head.empty()) {
    std::string_view line = take_until(head, '\n');
    if (line.size() >= kHeaderLineMax) return false;
    const std::string_view name = take_until(line, ':');
    const std::string_view value = trim(line);
    if (!value.empty()) request.set_header(std::string(name), std::string(value));
  }
  return true;
}

std::string format_response_head(const httplib::Response& response) {
  std::string head =
      fmt::format("HTTP/1.1 {} {}\r\nConnection: close\r\nContent-Length: {}\r\n", response.status,
                  reason_phrase(response.status), response.body.size());
  for (const auto& [name, value] : response.headers) head += fmt::format("{}: {}\r\n", name, value);
  return head + "\r\n";
}

}  // namespace gantry::http
