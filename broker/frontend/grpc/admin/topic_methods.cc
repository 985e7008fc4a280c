// SPDX-License-Identifier: Apache-2.0
// The Admin methods that describe topics and find their messages.
#include <fmt/core.h>

#include <algorithm>

#include "broker/frontend/grpc/admin/methods.h"
#include "broker/frontend/grpc/messages.h"
#include "client/message.h"
#include "protocol/consumer_running_info.h"
#include "protocol/message_id.h"
#include "protocol/query_page.h"
#include "protocol/request_headers.h"

namespace gantry::broker::grpc::admin {
namespace {

using protocol::Command;
using protocol::RequestCode;

constexpr int kCountUsual = 32, kCountMax = 256;
constexpr std::size_t kPageBytesMax = 3U << 20;  // gRPC clients accept 4 MiB by default

// Collects one page of messages, visiting the broker sets in name order. The cursor for the next
// page is "SET\nKEY". KEY identifies the last message returned (see protocol/query_page.h).
class Search {
 public:
  Search(Cluster& cluster, const wire::SearchRequest& request)
      : cluster_(cluster),
        request_(request),
        target_{request.topic().name(),
                request.has_key() ? protocol::kIndexKey : protocol::kIndexUniqueKey,
                request.has_key() ? request.key() : request.message_id()} {
    const int wanted = request.page_size() > 0 ? request.page_size() : request.count_max();
    count_ = wanted > 0 ? std::min(wanted, kCountMax) : kCountUsual;
  }

  Outcome<wire::SearchResponse> run() {
    if (target_.key.empty()) return bad_request("expected a message_id or a message_key");
    if (request_.page() > 1) return bad_request("page numbers are not supported: use scroll_id");
    const auto leaders = GANTRY_TRY(cluster_.leaders(request_.topic().name()));
    const std::string& cursor = request_.cursor();
    const std::string first = cursor.substr(0, cursor.find('\n'));
    if (!cursor.empty() && (first == cursor || !leaders.contains(first)))
      return bad_request("the scroll_id does not belong to this query");
    for (const auto& [name, address] : leaders) {
      if (name < first || (!request_.broker().empty() && name != request_.broker())) continue;
      last_key_ = !cursor.empty() && name == first ? cursor.substr(first.size() + 1) : "";
      GANTRY_TRY(read(address));
      if (!has_more_) continue;
      page_.set_cursor(as_utf8(name + '\n' + last_key_));
      break;
    }
    if (!page_.messages().empty()) return std::move(page_);
    return std::unexpected(Problem{
        wire::MESSAGE_NOT_FOUND,
        fmt::format("no message of {} matches {}", target_.topic, target_.key), Cause::kNoMessage});
  }

  // The broker address and the position-based message id of the last message in the page.
  const std::string& broker() const { return broker_; }
  const std::string& stored_id() const { return stored_id_; }

 private:
  Outcome<void> read(const std::string& address) {
    while (!has_more_) {
      const std::string after = last_key_;
      const auto records = GANTRY_TRY(cluster_.call(
          address,
          make_request(RequestCode::kQueryMessage,
                       protocol::QueryMessageHeader{
                           .topic = target_.topic,
                           .key = target_.key,
                           .count_max = kCountUsual,
                           .begin_ms = to_ms(request_.begin()),
                           .end_ms = request_.has_end() ? to_ms(request_.end()) : INT64_MAX,
                           .unique_key = !request_.has_key(),
                           .index_type = target_.index_type,
                           .last_key = after})));
      const auto count =
          client::for_each_record(records, [&](const auto& record) { take(record, address); });
      if (!count)
        return std::unexpected(
            Problem{wire::MESSAGE_CORRUPTED, count.error().message, Cause::kUnreadable});
      if (last_key_ == after) break;
    }
    return {};
  }

  void take(const protocol::RecordView& record, const std::string& address) {
    if (has_more_) return;
    wire::Message message;
    fill(message, record, record.topic);
    const bool is_wanted = matches(message);
    if (is_wanted) bytes_ += message.ByteSizeLong();
    has_more_ = is_wanted && (page_.messages_size() == count_ ||
                              (bytes_ > kPageBytesMax && page_.messages_size() > 0));
    if (has_more_) return;
    last_key_ = make_last_key(target_, record.store_timestamp_ms, message.system().message_id(),
                              record.position);
    if (!is_wanted) return;
    *page_.add_messages() = std::move(message);
    broker_ = address;
    stored_id_ = protocol::message_id(record.store_host, record.position);
  }

  // The key index compares only hashes, so its results may include messages that do not match.
  bool matches(const wire::Message& message) const {
    const wire::SystemProperties& system = message.system();
    if (message.topic().name() != target_.topic) return false;
    if (request_.has_queue_id() && request_.queue_id() != system.queue_id()) return false;
    if (!request_.has_key()) return system.message_id() == target_.key;
    return std::ranges::count(system.keys(), request_.key()) > 0;
  }

  Cluster& cluster_;
  const wire::SearchRequest& request_;
  const protocol::QueryTarget target_;
  int count_ = 0;
  wire::SearchResponse page_;
  std::size_t bytes_ = 0;
  bool has_more_ = false;  // a matching message did not fit into the page
  std::string last_key_, broker_, stored_id_;
};

}  // namespace

Outcome<wire::TopicResponse> describe_topic(Cluster& cluster, const wire::TopicRequest& request) {
  const std::string& topic = request.topic().name();
  const auto configs = GANTRY_TRY(cluster.ask_all<protocol::TopicConfig>(
      topic, make_request(RequestCode::kGetTopicConfig, protocol::TopicHeader{topic})));
  wire::TopicResponse response;
  const protocol::TopicConfig& first = configs.begin()->second;
  if (const auto types = types_taken_by(first); types.size() == 1) response.set_type(types.front());
  for (const auto& [name, value] : first.attributes)
    *response.add_attributes() = property_of(name, value);
  std::string text;
  for (const auto& [name, config] : configs) {
    if (config.message_type() != first.message_type()) response.clear_type();
    text +=
        fmt::format("{}{}: readQueueNums={}, writeQueueNums={}, perm={}", text.empty() ? "" : "; ",
                    name, config.read_queue_nums, config.write_queue_nums, config.perm);
  }
  response.set_description(as_utf8(text));
  return response;
}

Outcome<wire::Answer> tell_route(Cluster& cluster, const wire::TopicRequest& request) {
  const auto route = GANTRY_TRY(cluster.route(request.topic().name()));
  wire::Answer answer;
  answer.set_text(as_utf8(route.to_json()));
  return answer;
}

Outcome<wire::SearchResponse> search(Cluster& cluster, const wire::SearchRequest& request) {
  return Search(cluster, request).run();
}

Outcome<wire::Answer> verify_message(Cluster& cluster, const wire::ClientRequest& request) {
  wire::SearchRequest wanted;
  *wanted.mutable_topic() = request.topic();
  wanted.set_message_id(request.message_id());
  wanted.set_count_max(1);
  Search found(cluster, wanted);
  GANTRY_TRY(found.run());
  Command question =
      make_request(RequestCode::kConsumeMessageDirectly,
                   protocol::ConsumeDirectlyHeader{
                       request.group().name(), request.topic().name(), found.stored_id(), {}});
  question.with("clientId", request.client_id());
  const auto said = cluster.ask<protocol::ConsumeResult>(found.broker(), std::move(question));
  if (said && said->is_success()) return wire::Answer();
  // Apache RocketMQ uses this code whether the consumer fails or does not respond.
  return std::unexpected(
      Problem{wire::MESSAGE_CORRUPTED,
              said ? fmt::format("the consumer returned {} {}", said->name(), said->remark)
                   : said.error().why,
              Cause::kClientDoesNotAnswer});
}

}  // namespace gantry::broker::grpc::admin
