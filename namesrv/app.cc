// SPDX-License-Identifier: Apache-2.0
#include "namesrv/app.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "access/signature.h"
#include "base/clock.h"
#include "http/health.h"
#include "http/http_server.h"
#include "http/metrics_endpoint.h"
#include "io/file_system.h"
#include "logging/log.h"
#include "memory/memory_monitor.h"
#include "metrics/metrics.h"
#include "namesrv/handlers/long_work.h"
#include "namesrv/handlers/services.h"
#include "namesrv/kvconfig/kv_config.h"
#include "namesrv/min_broker_id_notifier.h"
#include "namesrv/node_status.h"
#include "namesrv/persist/file_writer.h"
#include "namesrv/request_dispatcher.h"
#include "namesrv/route/route_table.h"
#include "namesrv/settings/settings.h"
#include "namesrv/unsigned_brokers.h"
#include "net/buffer_budget.h"
#include "net/remoting_server.h"
#include "runtime/process_limits.h"
#include "runtime/shard.h"
#include "tls/layers.h"

namespace gantry::namesrv {
namespace {

constexpr Logger kLog("namesrv");
constexpr std::chrono::seconds kTick{1};
constexpr std::chrono::seconds kStopMax{60};

RouteTableOptions route_options(const config::NamesrvConfig& config) {
  const auto memory = static_cast<std::size_t>(runtime::process_limits().memory_bytes);
  RouteTableOptions options;
  options.topic_bytes_max = memory / 3;
  options.broker_bytes_max = std::min<std::size_t>(memory / 32, 4U << 20U);
  options.route_cache_bytes_max = std::min(options.route_cache_bytes_max, memory / 8);
  options.support_acting_master = config.support_acting_master;
  options.delete_topic_with_broker_registration = config.delete_topic_with_broker_registration;
  // Users whom only the brokers know may delete topics there, but cannot delete routes here.
  options.delete_topic_with_full_registration = config.authentication_enabled;
  return options;
}

// What the configuration says about users and TLS.
struct Security {
  std::vector<access::LiveCredentials> may_change;
  tls::Context tls;
  net::PublicGates gates;

  static Result<Security> read(const config::NamesrvConfig& config);
};

Result<Security> Security::read(const config::NamesrvConfig& config) {
  Security security;
  security.gates = net::PublicGates::of(config.is_bind_address_given ? config.bind_address : "",
                                        config.is_http_address_given);
  security.gates.set_requires_users(config.authentication_enabled);
  for (const auto& [key, text] :
       {std::pair("initAuthenticationUser", &config.init_authentication_user),
        std::pair("innerClientAuthenticationCredentials",
                  &config.inner_client_authentication_credentials)}) {
    auto credentials = GANTRY_TRY(access::follow_credentials(key, *text));
    if (config.authentication_enabled && !credentials.empty()) {
      security.may_change.push_back(std::move(credentials));
    }
  }
  using config::TlsServerMode;
  if (config.tls_server_mode == TlsServerMode::kDisabled || config.tls_server_cert_path.empty()) {
    return security;
  }
  security.tls =
      GANTRY_TRY(tls::server_context({config.tls_server_cert_path, config.tls_server_key_path}));
  return security;
}

net::RemotingServerOptions server_options(const config::NamesrvConfig& config,
                                          net::BufferBudget& buffers, const Security& security) {
  net::RemotingServerOptions options;
  options.idle_max = std::chrono::seconds(config.server_channel_max_idle_time_seconds);
  options.backlog = config.server_socket_backlog;
  options.buffers = &buffers;
  options.gate = security.gates.ports;
  options.layer =
      tls::server_layer(security.tls, config.tls_server_mode == config::TlsServerMode::kPermissive);
  return options;
}

// Keys that are understood but cannot do anything here.
void warn_of_ineffective(const config::NamesrvConfig& config) {
  if (config.cluster_test) {
    kLog.warn("clusterTest is ignored: routes of another environment are not looked up");
  }
}

// What lives on the shard, made and destroyed there.
struct OnShard {
  OnShard(runtime::Shard& shard, config::NamesrvConfig config, const Security& security,
          KvNamespaces kv_namespaces, FileWriter& writer, metrics::Registry& registry)
      : routes(route_options(config)),
        kv(std::move(kv_namespaces), config.kv_config_path, writer),
        settings(config, writer),
        notifier(shard),
        long_work(shard,
                  std::min<std::size_t>(static_cast<std::size_t>(memory_bytes) / 16, 64U << 20U)),
        unsigned_brokers(shard, config.unsigned_broker_hosts, system_clock()),
        services{routes,
                 kv,
                 settings,
                 long_work,
                 system_clock(),
                 system_clock().steady_us() / 1000,
                 [this](const MinBrokerIdChange& change) { notifier.tell(change); },
                 0,
                 security.may_change,
                 [this] { return memory.for_a_moment(); },
                 [this](const std::string& ip) { return unsigned_brokers.admit(ip); }},
        dispatcher(
            services, registry,
            [this](net::ConnectionId id) { return server ? server->find(id) : nullptr; }, &shard),
        traffic(registry),
        server(std::make_unique<net::RemotingServer>(shard, dispatcher,
                                                     server_options(config, buffers, security))) {}

  void watch_memory() {
    memory.look();
    if (const auto bytes =
            memory.for_buffers(buffers.bytes(), net::kClientBufferBytesMin, buffer_share))
      buffers.set_bytes_max(*bytes);
  }

  const std::int64_t memory_bytes = runtime::process_limits().memory_bytes;
  memory::MemoryMonitor memory{static_cast<std::size_t>(memory_bytes), system_clock()};
  RouteTable routes;
  KvConfig kv;
  Settings settings;
  MinBrokerIdNotifier notifier;
  BackgroundWork long_work;
  UnsignedBrokers unsigned_brokers;
  Services services;
  RequestDispatcher dispatcher;
  TrafficMetrics traffic;
  net::BufferBudget buffers{net::client_buffer_bytes(memory_bytes)};
  const std::size_t buffer_share = buffers.bytes_max();
  std::unique_ptr<net::RemotingServer> server;
  std::unique_ptr<runtime::Timer> memory_timer;
  std::unique_ptr<runtime::Timer> scan_timer;
  std::unique_ptr<runtime::Timer> tick_timer;
};

}  // namespace

class NamesrvApp::Impl {
 public:
  Impl(config::NamesrvConfig config, runtime::Shard* shard)
      : config_(std::move(config)),
        registry_(metrics::Labels{{"node_type", "namesrv"}}),
        borrowed_shard_(shard) {}

  Result<void> start();
  void stop();
  Result<config::Reread> reread(const config::NamesrvConfig& read);
  std::uint16_t remoting_port() const { return remoting_port_; }
  std::uint16_t http_port() const { return http_port_; }

 private:
  runtime::Shard& shard() { return borrowed_shard_ != nullptr ? *borrowed_shard_ : *own_shard_; }
  Result<void> start_remoting(KvNamespaces kv);
  Result<void> start_http();
  Result<void> listen_on_shard(KvNamespaces kv);
  Result<void> listen_outside();
  void run_on_shard(runtime::Shard::Task task);
  void apply(const config::NamesrvConfig& config);
  void arm_scan_timer(std::int64_t interval_ms);
  void scan();
  void tick();
  NodeStatus status();

  const config::NamesrvConfig config_;
  Security security_;
  metrics::Registry registry_;
  NodeState state_;
  bool has_had_routes_ = false;  // of the shard
  http::HealthChecks health_;
  std::unique_ptr<http::HttpServer> http_;
  runtime::Shard* borrowed_shard_;
  std::unique_ptr<runtime::Shard> own_shard_;
  std::unique_ptr<BackgroundFileWriter> writer_;
  std::unique_ptr<OnShard> on_shard_;
  std::int64_t scan_interval_ms_ = 0;
  std::atomic<std::uint16_t> remoting_port_ = 0;  // also read by HTTP threads
  std::atomic<std::uint16_t> http_port_ = 0;
};

Result<void> NamesrvApp::Impl::start() {
  warn_of_ineffective(config_);
  security_ = GANTRY_TRY(Security::read(config_));
  auto kv = load_kv_namespaces(io::posix_file_system(), config_.kv_config_path);
  if (!kv) {
    return make_error(kv.error().code, "cannot load the KV table: " + kv.error().message);
  }
  if (borrowed_shard_ == nullptr) {
    own_shard_ = std::make_unique<runtime::Shard>("namesrv");
    own_shard_->start();
  }
  // HTTP first: probes get an answer while the rest starts.
  auto started = start_http();
  if (started) started = start_remoting(*std::move(kv));
  if (!started) {
    stop();
    return started;
  }
  state_.listening = true;
  kLog.info("NameServer started address={} port={} http_port={} kv_config_path={}",
            config_.bind_address, remoting_port(), http_port(), config_.kv_config_path);
  return {};
}

Result<void> NamesrvApp::Impl::start_remoting(KvNamespaces kv) {
  writer_ = std::make_unique<BackgroundFileWriter>(shard(), io::posix_file_system());
  Result<void> result = make_error(ErrorCode::kUnavailable, "the event loop is not running");
  const bool ran = shard().call([&] { result = listen_on_shard(std::move(kv)); });
  if (!ran && result) return make_error(ErrorCode::kTimeout, "the event loop does not respond");
  return result;
}

Result<void> NamesrvApp::Impl::listen_on_shard(KvNamespaces kv) {
  on_shard_ =
      std::make_unique<OnShard>(shard(), config_, security_, std::move(kv), *writer_, registry_);
  const auto port = on_shard_->server->listen(config_.bind_address,
                                              static_cast<std::uint16_t>(config_.listen_port));
  if (!port) {
    return make_error(port.error().code, port.error().message + " (keys bindAddress, listenPort)");
  }
  remoting_port_ = *port;
  if (config_.external_listen_port != 0) GANTRY_TRY(listen_outside());
  on_shard_->settings.on_change([this](const config::NamesrvConfig& config) { apply(config); });
  arm_scan_timer(config_.scan_not_active_broker_interval_ms);
  on_shard_->tick_timer = shard().every(kTick, [this] { tick(); });
  on_shard_->memory_timer =
      shard().every(memory::MemoryMonitor::kPeriod, [this] { on_shard_->watch_memory(); });
  tick();
  return {};
}

Result<void> NamesrvApp::Impl::listen_outside() {
  const auto port = on_shard_->server->listen(
      config_.bind_address, static_cast<std::uint16_t>(config_.external_listen_port));
  if (!port) {
    return make_error(port.error().code,
                      port.error().message + " (keys bindAddress, externalListenPort)");
  }
  on_shard_->services.external_port = *port;
  kLog.info("listening for external clients port={}", *port);
  return {};
}

Result<void> NamesrvApp::Impl::start_http() {
  http_ = std::make_unique<http::HttpServer>(
      http::HttpServerOptions{.tls = security_.tls, .gate = security_.gates.http});
  add_health_checks(health_, state_, system_clock());
  health_.mount(*http_);
  http::mount_metrics(*http_, registry_);
  http_->get("/v1/node", [this](const http::Request&) { return node_response(status()); });
  const auto port = http_->listen(config_.http_address, config_.http_port);
  if (!port) {
    return make_error(port.error().code, port.error().message + " (keys httpAddress, httpPort)");
  }
  http_port_ = static_cast<std::uint16_t>(*port);
  return {};
}

// Runs `task` there, or here when that loop has already ended.
void NamesrvApp::Impl::run_on_shard(runtime::Shard::Task task) {
  bool ran = false;
  shard().call(
      [&] {
        task();
        ran = true;
      },
      kStopMax);
  if (!ran) task();
}

// Fails the probes, stops accepting connections, completes the writes in flight, and then closes.
void NamesrvApp::Impl::stop() {
  state_.stopping = true;
  state_.listening = false;
  if (on_shard_) {
    run_on_shard([this] {
      on_shard_->server->stop_accepting();
      on_shard_->scan_timer.reset();
      on_shard_->tick_timer.reset();
      writer_->refuse_writes();
    });
  }
  if (writer_) writer_->stop();
  if (http_) http_->stop();
  if (on_shard_) {
    run_on_shard([this] {
      // Connections that we close say nothing about the brokers behind them.
      on_shard_->services.tell_brokers = [](const MinBrokerIdChange&) {};
      on_shard_->server->close_all("the NameServer is stopping");
      on_shard_->server.reset();
    });
    // This is a separate task, so that the queued responses to rejected writes run first.
    run_on_shard([this] { on_shard_.reset(); });
    kLog.info("NameServer stopped");
  }
  if (own_shard_) {
    own_shard_->stop();
    own_shard_->join();
    own_shard_.reset();
  }
  writer_.reset();
}

Result<config::Reread> NamesrvApp::Impl::reread(const config::NamesrvConfig& read) {
  Result<config::Reread> result = make_error(ErrorCode::kUnavailable, "the NameServer is stopping");
  if (!on_shard_) return result;
  shard().call([&] { result = on_shard_->settings.reread(read); }, kStopMax);
  return result;
}

void NamesrvApp::Impl::apply(const config::NamesrvConfig& config) {
  on_shard_->routes.set_options(route_options(config));
  if (const auto level = logging::parse_level(config.log_level)) logging::set_level(*level);
  if (config.scan_not_active_broker_interval_ms != scan_interval_ms_) {
    arm_scan_timer(config.scan_not_active_broker_interval_ms);
  }
}

void NamesrvApp::Impl::arm_scan_timer(std::int64_t interval_ms) {
  scan_interval_ms_ = interval_ms;
  on_shard_->scan_timer = shard().every(std::chrono::milliseconds(interval_ms), [this] { scan(); });
}

void NamesrvApp::Impl::scan() {
  auto& s = *on_shard_;
  const auto removal = s.routes.expire(s.services.now_ms());
  for (const auto id : removal.idle_channels) {
    if (auto* connection = s.server->find(id)) connection->close("registration expired");
  }
  if (s.settings.config().notify_min_broker_id_changed) {
    for (const auto& change : removal.min_broker_id_changes) s.notifier.tell(change);
  }
  if (removal.registrations != 0) s.dispatcher.publish_gauges();
}

void NamesrvApp::Impl::tick() {
  auto& s = *on_shard_;
  const auto& config = s.settings.config();
  state_.last_tick_ms = s.services.now_ms();
  has_had_routes_ = has_had_routes_ || s.routes.stats().topics > 0;
  const std::int64_t wait_ms =
      std::max(config.need_wait_for_service ? config.wait_seconds_for_service * 1000 : 0,
               has_had_routes_ ? 0 : config.wait_for_first_broker_ms);
  state_.ready_at_ms = s.services.started_ms + wait_ms;
  s.traffic.publish(s.server->stats());
  s.unsigned_brokers.tick();
}

NodeStatus NamesrvApp::Impl::status() {
  NodeStatus out;
  out.remoting_port = remoting_port_;
  out.http_port = http_port_;
  out.answered = !state_.stopping && shard().call([&] {
    if (!on_shard_) return;
    auto& s = *on_shard_;
    out.routes = s.routes.stats();
    out.connections = s.server->stats().connections;
    out.uptime_ms = s.services.now_ms() - s.services.started_ms;
  });
  return out;
}

NamesrvApp::NamesrvApp(config::NamesrvConfig config, runtime::Shard* shard)
    : impl_(std::make_unique<Impl>(std::move(config), shard)) {}

NamesrvApp::~NamesrvApp() { stop(); }

Result<void> NamesrvApp::start() { return impl_->start(); }

void NamesrvApp::stop() { impl_->stop(); }

Result<config::Reread> NamesrvApp::reread(const config::NamesrvConfig& read) {
  return impl_->reread(read);
}

std::uint16_t NamesrvApp::remoting_port() const { return impl_->remoting_port(); }

std::uint16_t NamesrvApp::http_port() const { return impl_->http_port(); }

}  // namespace gantry::namesrv
