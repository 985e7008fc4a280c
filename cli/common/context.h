// SPDX-License-Identifier: Apache-2.0
// The context of every command: the global options, the process environment, and connections that
// are opened on first use. Lives for one command; owned by the main thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "access/credentials.h"
#include "base/result.h"
#include "cli/common/environment.h"
#include "cli/common/failure.h"
#include "client/broker.h"
#include "client/connections.h"
#include "client/name_server.h"
#include "net/client_security.h"

namespace gantry::cli {

struct GlobalOptions {
  std::string namesrv = "127.0.0.1:9876";
  std::string profile;  // empty for the current profile, if it applies
  std::int64_t timeout_ms = 5000;
  bool json = false;
  std::string user, password;  // if empty, requests are not signed
  std::string tls;             // the trusted CAs: a file, "system" or "any"; empty for no TLS
  std::string tls_name;        // the name that certificates must have
  std::size_t body_bytes_max = SIZE_MAX;  // per message in JSON; only the console lowers it
};

// A member of a broker set, as the NameServer knows it.
struct BrokerNode {
  std::string cluster;
  std::string name;
  std::int64_t id = 0;
  std::string address;
  bool master() const;
};

// Selects the brokers that a command applies to. An empty field matches all.
struct BrokerFilter {
  std::string cluster;
  std::string broker;
};

class Context {
 public:
  explicit Context(Environment& environment);
  // For a command that another command runs. It inherits the parent's options and security, but has
  // its own connections. It acts as `user`, or as the parent's user if that is empty.
  Context(Environment& environment, const Context& parent, const access::Credentials& user = {});
  ~Context();
  Context(const Context&) = delete;
  Context& operator=(const Context&) = delete;

  Environment& env;
  GlobalOptions options;
  // The global options on the command line, such as "--user".
  std::set<std::string> given;
  // Whether errors and warnings are JSON. A command that another one runs reports them as text.
  bool reports_json = false;
  // The selected command; set while the command line is parsed.
  std::function<Outcome()> command;

  // Call after parsing the command line. Returns a usage error if --namesrv is malformed.
  Result<client::NameServer*> name_server();
  client::Connections& connections();
  // Applies to all connections to NameServers and brokers.
  const net::ClientSecurity& security() const { return security_; }
  // Call after parsing the command line.
  Outcome read_security();
  client::Broker broker(const std::string& address);

  // Sorted by cluster, name and id.
  std::expected<std::vector<BrokerNode>, Failure> brokers();
  // Returns the masters that match `filter`. Fails if there are none.
  std::expected<std::vector<BrokerNode>, Failure> masters(const BrokerFilter& filter = {});
  // Returns the masters that have the topic. Fails if one of its broker sets has no master.
  std::expected<std::vector<BrokerNode>, Failure> masters_of(std::string_view topic);
  // Returns the topic's route. If the topic does not exist, the Failure suggests the next step.
  std::expected<protocol::TopicRouteData, Failure> route(std::string_view topic);

  // Prints a warning on stderr. The command does not fail.
  void warn(std::string_view text);

 private:
  net::ClientSecurity security_;
  std::unique_ptr<client::Connections> connections_;
  std::unique_ptr<client::NameServer> name_server_;
  std::set<std::string> leaderless_;  // broker sets that masters() has warned of
};

// For requests to several servers: fails with the last error, if any, and warns of the others.
Outcome fail_with_all(Context& context, const std::vector<Error>& errors);

}  // namespace gantry::cli
