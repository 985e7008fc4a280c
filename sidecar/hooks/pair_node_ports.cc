// SPDX-License-Identifier: Apache-2.0
#include "sidecar/hooks/pair_node_ports.h"

#include <fmt/core.h>

#include <nlohmann/json.hpp>

#include "base/clock.h"
#include "errors/cause.h"
#include "json/fields.h"
#include "json/parse.h"
#include "kube/events.h"
#include "kube/objects.h"
#include "kube/pods.h"
#include "kube/services.h"
#include "sidecar/events/event_reporter.h"

namespace gantry::sidecar {
namespace {

constexpr int kFastPortDistance = 2;
constexpr int kHttpInvalid = 422;  // the port is taken, or lies outside the range of node ports

class Pairing {
 public:
  explicit Pairing(const kube::ServiceAccount& account)
      : name_space_(account.name_space),
        client_(account, {}),
        services_(client_, {.kind = "Service", .plural = "services"}, name_space_),
        events_(client_, name_space_, {.component = kReporter}) {}

  Result<std::string> pair(const std::string& name) {
    const auto object = services_.get(name);
    if (!object) return make_error(ErrorCode::kUnavailable, object.error().describe());
    auto service = GANTRY_TRY(kube::parse_service(object->json));
    const int wanted = service.ports["remoting"].node_port - kFastPortDistance;
    const int fast = service.ports["fast"].node_port;
    if (wanted <= 0 || fast == 0) {
      return make_error(ErrorCode::kInvalidArgument,
                        "Service " + name + ": expected node ports named remoting and fast");
    }
    if (fast != wanted) {
      const auto moved = services_.replace(name, with_fast_port(object->json, wanted));
      if (!moved && moved.error().is_status(kHttpInvalid)) return warn(*object, moved.error());
      if (!moved) return make_error(ErrorCode::kUnavailable, moved.error().describe());
    }
    return fmt::format("{} serves the VIP channel at node port {}", name, wanted);
  }

 private:
  static std::string with_fast_port(const std::string& service, int node_port) {
    nlohmann::json json = parse_json(service);
    for (nlohmann::json& port : json["spec"]["ports"]) {
      if (text_at(port, "/name") == "fast") port["nodePort"] = node_port;
    }
    return json.dump();
  }

  std::string warn(const kube::Object& service, const kube::ApiError& refusal) {
    const std::string text =
        numbered(Cause::kNoExternalAddress,
                 fmt::format("External clients that use the VIP channel cannot reach {}, because "
                             "its node port minus 2 is not available ({}). Set external.nodePorts",
                             service.name, refusal.status.message));
    const auto posted = events_.post(
        {.name = service.name, .name_space = name_space_, .uid = service.uid, .kind = "Service"},
        {.type = kube::EventType::kWarning, .reason = "FastPortUnavailable", .message = text},
        system_clock().wall_ms());
    return posted ? text : text + " (no Event: " + posted.error().describe() + ")";
  }

  const std::string name_space_;
  kube::ApiClient client_;
  kube::Objects services_;
  kube::Events events_;
};

}  // namespace

Result<std::string> pair_node_ports(const kube::ServiceAccount& account,
                                    const std::vector<std::string>& services) {
  if (account.name_space.empty()) {
    return make_error(ErrorCode::kInvalidArgument, "the service account names no namespace");
  }
  Pairing pairing(account);
  std::string done;
  for (const std::string& name : services) {
    if (!kube::is_object_name(name)) {
      return make_error(ErrorCode::kInvalidArgument,
                        "'" + name + "': expected the name of a Service");
    }
    const auto one = GANTRY_TRY(pairing.pair(name));
    done += (done.empty() ? "" : "; ") + one;
  }
  return done;
}

}  // namespace gantry::sidecar
