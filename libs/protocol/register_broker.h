// SPDX-License-Identifier: Apache-2.0
// REGISTER_BROKER (103): the header fields, the plain and the compressed body, and the response.
// Plain values; no thread rules.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "protocol/command.h"
#include "protocol/kv_table.h"
#include "protocol/request_fields.h"
#include "protocol/topic_config.h"

namespace gantry::protocol {

// Ordinal of the first release whose compressed body has the queue mapping section.
inline constexpr std::int32_t kVersionWithQueueMapping = 413;  // 5.0.0
// A compressed body may not inflate to more than this many bytes, nor hold more topics.
inline constexpr std::size_t kRegisterBodyBytesMax = 64U << 20U;
inline constexpr std::size_t kRegisterTopicsMax = 300'000;

inline constexpr std::size_t kAnyRoom = std::numeric_limits<std::size_t>::max();

// Decoded JSON can take a hundred times the memory of its text. Fails with kBusy if `text`, plus
// `packed_topics` topics that are not in JSON, may need more than `room_bytes`.
Result<void> check_capacity_to_decode(std::string_view text, std::size_t packed_topics,
                                      std::size_t room_bytes);

struct RegisterBrokerHeader {
  std::string broker_name;
  std::string broker_addr;  // "ip:port" clients dial
  // Where clients outside of the broker's network reach the leader of its set; Gantry only, ignored
  // by RocketMQ's NameServer.
  std::optional<std::string> external_addr;
  std::string cluster_name;
  std::string ha_server_addr;
  std::int64_t broker_id = 0;  // 0 = master
  std::optional<std::int64_t> heartbeat_timeout_ms;
  // Optional, because the NameServer distinguishes an absent key from false.
  std::optional<bool> enable_acting_master;
  bool compressed = false;
  std::uint32_t body_crc32 = 0;  // 31 bits; 0 = not checked
  std::optional<std::string> zone_name;
  // Gantry only: a round names every topic. Apache RocketMQ's brokers may send a subset.
  std::optional<bool> lists_all_topics;
  // Gantry only: a standby registers its primary, so the route outlives the connection.
  std::optional<bool> is_for_other_site;
  // Gantry only: the uuids of the broker set's members, and the id that its sites share, separated
  // by semicolons. Two brokers without a common id have unrelated stores.
  std::optional<std::string> store_ids;
  std::optional<std::int64_t> period_ms;  // Gantry only: registerNameServerPeriod

  bool operator==(const RegisterBrokerHeader&) const = default;

  static void fields(auto& f, auto& t) {
    f.may("bodyCrc32", t.body_crc32);
    f.given("brokerAddr", t.broker_addr);
    f.must("brokerId", t.broker_id);
    f.given("brokerName", t.broker_name);
    f.given("clusterName", t.cluster_name);
    f.may("compressed", t.compressed);
    f.may("enableActingMaster", t.enable_acting_master);
    f.may("externalAddr", t.external_addr);
    f.may("forOtherSite", t.is_for_other_site);
    f.given("haServerAddr", t.ha_server_addr);
    f.may("heartbeatTimeoutMillis", t.heartbeat_timeout_ms);
    f.may("listsAllTopics", t.lists_all_topics);
    f.may("periodMillis", t.period_ms);
    f.may("storeIds", t.store_ids);
    f.may("__ZONE_NAME", t.zone_name);
  }
};

// A field of a successful response: the registration was ignored, because another store has the
// name.
inline constexpr std::string_view kNameTakenField = "gantryNameTaken";
// A field of a successful response: the previous master of this name had another store.
inline constexpr std::string_view kReplacesStoreField = "gantryReplacesStore";
// A field of the response to GET_BROKER_CLUSTER_INFO. Each line has the address of a broker whose
// registrations are ignored, the address that has the route, and their name, separated by blanks.
inline constexpr std::string_view kRivalsField = "gantryRivals";

// The additional fields of code 290006, whose body has only some of the broker's topics. A *round*
// of parts names each topic once. The defaults describe code 103, which is a whole round.
struct RegistrationPart {
  bool begins_round = true;
  bool ends_round = true;
  bool has_changes = false;  // the part is in no round, and has created or changed topics

  bool operator==(const RegistrationPart&) const = default;

  static void fields(auto& f, auto& t) {
    f.must("beginsRound", t.begins_round);
    f.must("endsRound", t.ends_round);
    f.must("hasChanges", t.has_changes);
  }
};

struct RegisterBrokerBody {
  TopicConfigTable topic_configs;
  std::vector<std::string> filter_server_list;

  bool operator==(const RegisterBrokerBody&) const = default;

  // If `compressed`, uses the layout of the release with the ordinal `version`.
  Result<std::string> encode(bool compressed, std::int32_t version) const;
  static Result<RegisterBrokerBody> decode(std::string_view body, bool compressed,
                                           std::int32_t version, std::size_t room_bytes = kAnyRoom);
};

// Builds a complete request, and fills in compressed and bodyCrc32.
Result<Command> make_register_broker_request(RegisterBrokerHeader header,
                                             const RegisterBrokerBody& body, bool compressed);

// Checks the CRC (error kCorrupt "crc32 not match"), then decodes. An empty body is an empty table.
Result<RegisterBrokerBody> decode_register_broker_body(const RegisterBrokerHeader& header,
                                                       std::int32_t version, std::string_view body,
                                                       std::size_t room_bytes = kAnyRoom);

struct RegisterBrokerResponse {
  std::optional<std::string> ha_server_addr;
  std::optional<std::string> master_addr;
  std::optional<KVTable> order_topic_conf;  // body; absent when empty

  bool operator==(const RegisterBrokerResponse&) const = default;

  void add_to(Command& response) const;
  static Result<RegisterBrokerResponse> from(const Command& response);
};

}  // namespace gantry::protocol
