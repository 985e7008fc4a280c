// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/features/servers/name_server.h"

#include "metrics/metrics.h"
#include "namesrv/handlers/long_work.h"
#include "namesrv/handlers/services.h"
#include "namesrv/kvconfig/kv_config.h"
#include "namesrv/persist/file_writer.h"
#include "namesrv/request_dispatcher.h"
#include "namesrv/route/route_table.h"
#include "namesrv/settings/settings.h"
#include "net/remoting_server.h"
#include "tests/sim/features/platform/pipe.h"

namespace gantry::featuresim {

namespace {

class NameServerProcess final : private namesrv::FileWriter {
 public:
  explicit NameServerProcess(const std::string& ip) : shard_(ip) {
    server_.listen(ip, 9876).value();
  }
  ~NameServerProcess() override {
    shard_.stop();
    reset_connections(process_of(shard_).ip);
  }

 private:
  void write(std::string, std::string, Done) override {
    std::abort();
  }  // no client changes its files

  runtime::Shard shard_;
  metrics::Registry registry_;
  namesrv::RouteTable routes_{namesrv::RouteTableOptions()};
  namesrv::KvConfig kv_{{}, "/kv.json", *this};
  namesrv::Settings settings_{config::NamesrvConfig(), *this};
  namesrv::BackgroundWork work_{shard_, 1 << 20};
  namesrv::Services services_{routes_,        kv_, settings_,         work_,
                              system_clock(), 0,   [](const auto&) {}};
  namesrv::RequestDispatcher dispatcher_{
      services_, registry_, [this](net::ConnectionId id) { return server_.find(id); }, &shard_};
  net::RemotingServer server_{shard_, dispatcher_, {}};
  const std::unique_ptr<runtime::Timer> scan_ =
      shard_.every(std::chrono::seconds(5), [this] { routes_.expire(services_.now_ms()); });
};

}  // namespace

std::shared_ptr<void> start_name_server(const std::string& ip) {
  return std::make_shared<NameServerProcess>(ip);
}

}  // namespace gantry::featuresim
