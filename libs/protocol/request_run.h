// SPDX-License-Identifier: Apache-2.0
// A run is a sequence of requests from one read whose headers differ only in their HeaderValues. A
// server checks the first request, and can then serve them all from their prepared forms. It can
// also restore each request and serve it alone. A run is plain bytes, so it can cross threads.
#pragma once

#include <functional>
#include <span>
#include <string_view>

#include "base/bytes.h"
#include "protocol/header_shape.h"

namespace gantry::protocol {

// Reads a run. It begins at the first request.
class RequestRun {
 public:
  // Empty `bytes` stand for one request without a prepared form.
  explicit RequestRun(std::string_view bytes) : rest_(bytes) {
    if (!bytes.empty()) entry_ = load_raw<Entry>(bytes.data());
  }

  std::int32_t opaque() const { return entry_.opaque; }
  // Empty if the request could not be prepared.
  std::string_view prepared() const { return part(entry_.prepared); }

  bool has_next() const { return rest_.size() > entry_.bytes; }
  RequestRun next() const { return RequestRun(rest_.substr(entry_.bytes)); }
  // Changes `request`, an earlier request of the run, into the current one.
  void restore(CommandView& request) const;

 private:
  friend class RunBuilder;
  struct Part {
    std::uint32_t at, size;  // `at` counts from the entry's start; 0 means that the part is absent
  };
  // Each request has an Entry, which is followed by its parts.
  struct Entry {
    std::uint32_t bytes;  // includes the parts
    std::int32_t opaque;
    Part prepared, body;
    std::array<Part, std::tuple_size_v<VaryingKeys>> fields;
    const VaryingKeys* keys;
  };
  std::string_view part(Part part) const { return {rest_.data() + part.at, part.size}; }

  std::string_view rest_;
  Entry entry_{};
};

class RunBuilder {
 public:
  static constexpr std::size_t kRequestsMax = 64, kHeaderBytesMax = 4096;
  // A run ends before its frames would exceed this size. Its first frame can be larger.
  static constexpr std::size_t kInputBytesMax = 64U << 10;

  // Writes a request's prepared form to `out` and returns its size, or returns 0. If that form
  // contains the body, the function can point `body` at it, which saves a second copy.
  using Prepare =
      std::function<std::size_t(const HeaderValues&, std::string_view& body, std::span<char> out)>;

  // `frames` begins with a complete frame. Construct the builder before decoding that frame.
  explicit RunBuilder(std::string_view frames);

  // Builds the run that the decoded frame begins in `buffer`, and attaches it to `first`. `keys`
  // must be a static object. Returns the size of the run's frames.
  std::size_t build(CommandView& first, const VaryingKeys& keys, const Prepare& prepare,
                    std::span<char> buffer, std::size_t requests_max = kRequestsMax) const;
  // True if no frame follows the first. attach_lone() then does the work of build().
  bool is_lone() const { return header_bytes_ == 0; }
  // Returns the part of `buffer` that can take a lone request's prepared form.
  static std::span<char> lone_room(std::span<char> buffer) {
    return buffer.subspan(sizeof(RequestRun::Entry), buffer.size() - kReservedBytes);
  }
  static void attach_lone(CommandView& request, std::span<char> buffer, std::size_t prepared_bytes);

 private:
  // Prepared forms must leave room for the entries, values and bodies of all requests.
  static constexpr std::size_t kReservedBytes =
      kInputBytesMax + kRequestsMax * sizeof(RequestRun::Entry);

  std::string_view frames_;
  std::size_t header_bytes_ = 0;  // the size of the copy in header_; 0 if no request can follow
  std::array<char, kHeaderBytesMax> header_;
};

}  // namespace gantry::protocol
