// SPDX-License-Identifier: Apache-2.0
#include "http/request_reader.h"

#include <strings.h>

#include <algorithm>
#include <charconv>
#include <limits>
#include <optional>

#include "base/ascii.h"

namespace gantry::http {
namespace {

constexpr std::string_view kHeadEnd = "\r\n\r\n";
constexpr std::string_view kLineEnd = "\r\n";
constexpr std::size_t kChunkLineMax = 256;

bool same_word(std::string_view a, std::string_view b) {
  return a.size() == b.size() && ::strncasecmp(a.data(), b.data(), a.size()) == 0;
}

// Parses an unsigned integer in `base`. Saturates on overflow.
std::optional<std::size_t> number(std::string_view text, int base) {
  std::size_t value = 0;
  const char* end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value, base);
  if (stop != end || error == std::errc::invalid_argument) return std::nullopt;
  if (error == std::errc::result_out_of_range) return std::numeric_limits<std::size_t>::max();
  return value;
}

}  // namespace

RequestReader::Progress RequestReader::refuse(int status, std::string_view reason) {
  refusal_ = {status, reason};
  return Progress::kRefused;
}

RequestReader::Progress RequestReader::take(std::string_view bytes) {
  const std::size_t from = pending_.size() - std::min(pending_.size(), kHeadEnd.size() - 1);
  pending_.append(bytes);
  if (request_.head.empty()) {
    const Progress progress = read_head(from);
    if (progress != Progress::kComplete) return progress;
  }
  return chunked_ ? read_chunks() : read_body();
}

RequestReader::Progress RequestReader::read_head(std::size_t from) {
  const std::size_t size_max = limits_.head_bytes + kHeadEnd.size();
  const std::size_t end = std::string_view(pending_).substr(0, size_max).find(kHeadEnd, from);
  if (end == std::string_view::npos) {
    return pending_.size() < size_max ? Progress::kMore : refuse(431, "head too large");
  }
  const Progress progress = read_lines(std::string_view(pending_).substr(0, end + kLineEnd.size()));
  pending_.erase(0, end + kHeadEnd.size());
  return progress;
}

// A lone '\n' ends a line, as it does for parse_request_head().
RequestReader::Progress RequestReader::read_lines(std::string_view head) {
  while (!head.empty()) {
    const std::string_view line = head.substr(0, head.find('\n') + 1);
    head.remove_prefix(line.size());
    const std::string_view name = line.substr(0, line.find(':'));
    const std::string_view value = trim(line.substr(std::min(name.size() + 1, line.size())));
    if (same_word(name, "Content-Length")) {
      const auto size = number(value, 10);
      if (!size) return refuse(400, "Content-Length is not a number");
      if (*size > limits_.body_bytes) return refuse(413, "body too large");
      body_size_ = *size;
    } else if (same_word(name, "Transfer-Encoding")) {
      if (!same_word(value, "chunked")) return refuse(501, "transfer encoding not supported");
      chunked_ = true;
    } else if (same_word(name, "Expect")) {
      wants_continue_ = same_word(value, "100-continue");
    }
    request_.head.append(line);
  }
  request_.head.append(kLineEnd);
  return Progress::kComplete;
}

RequestReader::Progress RequestReader::read_body() {
  if (pending_.size() < body_size_) return Progress::kMore;
  pending_.resize(body_size_);
  request_.body = std::move(pending_);
  return Progress::kComplete;
}

// Each chunk is a line with its size, then its bytes and a line break. The last chunk is empty.
RequestReader::Progress RequestReader::read_chunks() {
  std::string_view rest = pending_;
  for (;;) {
    const std::size_t line_end = rest.substr(0, kChunkLineMax).find(kLineEnd);
    if (line_end == std::string_view::npos) {
      if (rest.size() >= kChunkLineMax) return refuse(400, "size of a chunk is too long");
      break;
    }
    const auto size = number(rest.substr(0, std::min(line_end, rest.find(';'))), 16);
    if (!size) return refuse(400, "size of a chunk is not a number");
    if (*size > limits_.body_bytes - request_.body.size()) return refuse(413, "body too large");
    const std::size_t begin = line_end + kLineEnd.size();
    if (rest.size() < begin + *size + kLineEnd.size()) break;
    if (!rest.substr(begin + *size).starts_with(kLineEnd)) {
      return refuse(400, "chunk longer than its size");
    }
    request_.body.append(rest.substr(begin, *size));
    if (*size == 0) return Progress::kComplete;
    rest.remove_prefix(begin + *size + kLineEnd.size());
  }
  pending_.erase(0, pending_.size() - rest.size());
  return Progress::kMore;
}

}  // namespace gantry::http
