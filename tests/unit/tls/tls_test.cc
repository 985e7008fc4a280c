// SPDX-License-Identifier: Apache-2.0
// Clients and servers of remoting that speak TLS with each other.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/ssl.h>

#include <filesystem>
#include <fstream>
#include <latch>
#include <thread>

#include "tests/unit/net/net_test_util.h"
#include "tls/authority.h"
#include "tls/layers.h"

namespace gantry::tls {
namespace {

using net::BlockingClient;
using net::TestServer;
using ::testing::HasSubstr;

class TlsTest : public ::testing::Test {
 protected:
  TlsTest() {
    write("ca.crt", authority_.certificate);
    certify("tls", "mq.example.com");
  }
  ~TlsTest() override { std::filesystem::remove_all(directory_); }

  std::string file(const std::string& name) const { return directory_ / name; }
  void write(const std::string& name, const std::string& text) {
    // As Kubernetes does: the name leads to another file from one moment to the next.
    std::ofstream(file(name + ".new")) << text;
    std::filesystem::rename(file(name + ".new"), file(name));
  }
  OwnFiles certify(const std::string& stem, const std::string& name) {
    const KeyPair issued = issue(authority_, {name, "127.0.0.1"}, 1).value();
    write(stem + ".crt", issued.certificate);
    write(stem + ".key", issued.key);
    return {file(stem + ".crt"), file(stem + ".key")};
  }
  net::StreamLayer trusting(const std::string& authorities, const std::string& name = "") const {
    return client_layer(client_context({file(authorities), name}).value());
  }
  net::RemotingServerOptions options(bool plain_too) {
    net::RemotingServerOptions options;
    options.layer = server_layer(*server_context({file("tls.crt"), file("tls.key")}), plain_too);
    return options;
  }
  static Result<std::string> echo(const TestServer& server, const net::StreamLayer& layer,
                                  const std::string& body) {
    auto client = BlockingClient::connect(server.address(), net::kPatience, {layer, {}});
    if (!client) return std::unexpected(client.error());
    const auto answer = (*client)->call(net::request(10, 0, body), net::kPatience);
    if (!answer) return std::unexpected(answer.error());
    return answer->body;
  }

  const std::filesystem::path directory_ = [] {
    std::string text = std::filesystem::temp_directory_path() / "gantry-tls-XXXXXX";
    return std::filesystem::path(::mkdtemp(text.data()));
  }();
  const KeyPair authority_ = make_authority(1).value();
};

TEST_F(TlsTest, OnePortServesBothKindsOfClients) {
  TestServer server(options(true));
  const std::string large(5'000'000, 'x');
  EXPECT_EQ(echo(server, trusting("ca.crt"), "secret"), "secret");
  EXPECT_EQ(echo(server, trusting("ca.crt"), large), large);
  EXPECT_EQ(echo(server, {}, "plain"), "plain");
}

TEST_F(TlsTest, AServerMayInsistOnIt) {
  TestServer server(options(false));
  EXPECT_EQ(echo(server, trusting("ca.crt"), "secret"), "secret");
  EXPECT_FALSE(echo(server, {}, "plain"));
  EXPECT_EQ(server.handler.requests.value(), 1);
}

TEST_F(TlsTest, AClientRefusesWhomItDoesNotTrust) {
  TestServer server(options(true));
  write("other.crt", make_authority(1)->certificate);
  EXPECT_FALSE(echo(server, trusting("other.crt"), "secret"));
  EXPECT_EQ(echo(server, client_layer(*client_context({.anybody = true})), "secret"), "secret");
}

TEST_F(TlsTest, AClientChecksTheNameThatItExpects) {
  TestServer server(options(true));
  EXPECT_EQ(echo(server, trusting("ca.crt", "mq.example.com"), "secret"), "secret");
  EXPECT_FALSE(echo(server, trusting("ca.crt", "other.example.com"), "secret"));
  EXPECT_THAT(client_context(Trust::of("system", "")).error().message, HasSubstr("anybody can"));
}

TEST_F(TlsTest, EqualsShowEachOtherTheirCertificates) {
  const Trust trust{file("ca.crt"), "a.example.com"};
  net::RemotingServerOptions mutual;
  mutual.layer = server_layer(mutual_context(certify("one", trust.name), trust).value(), false);
  TestServer server(mutual);
  const auto equal = client_layer(mutual_context(certify("two", trust.name), trust).value());
  EXPECT_EQ(echo(server, equal, "secret"), "secret");
  EXPECT_FALSE(echo(server, trusting("ca.crt"), "no certificate"));
  for (const char* name : {"b.example.com", "*.example.com"}) {
    const OwnFiles other = certify("other", name);
    EXPECT_THAT(mutual_context(other, trust).error().message, HasSubstr(trust.name));
    // This context shows its certificate and checks nothing, so the server has to refuse it.
    EXPECT_FALSE(echo(server, client_layer(server_context(other).value()), name));
  }
  EXPECT_EQ(server.handler.requests.value(), 1);
}

TEST_F(TlsTest, AnAuthorityNeedsItsOwnKey) {
  EXPECT_FALSE(issue({authority_.certificate, make_authority(1)->key}, {"a"}, 1));
  EXPECT_FALSE(issue({}, {"a"}, 1));
}

TEST_F(TlsTest, ManyClientsTalkAtOnce) {
  TestServer server(options(true));
  const auto layer = trusting("ca.crt");
  std::vector<std::jthread> clients;
  for (int i = 0; i < 8; ++i) {
    clients.emplace_back([&, i] {
      auto client = *BlockingClient::connect(server.address(), net::kPatience, {layer, {}});
      for (int n = 0; n < 50; ++n) {
        const std::string body(static_cast<std::size_t>(i * 7000 + n), 'a');
        const auto answer = client->call(net::request(10, 0, body), net::kPatience);
        ASSERT_TRUE(answer) << answer.error().message;
        EXPECT_EQ(answer->body, body);
      }
    });
  }
}

// Keeps the one handshake of a server in the middle of its first step.
struct HeldHandshake {
  net::RemotingServerOptions options(const Context& context) {
    const auto hold = [](SSL*, int*, void* self) {
      static_cast<HeldHandshake*>(self)->begun.count_down();
      static_cast<HeldHandshake*>(self)->released.wait();
      return SSL_CLIENT_HELLO_SUCCESS;
    };
    SSL_CTX_set_client_hello_cb(context.get().get(), hold, this);
    return {.layer = server_layer(context, true)};
  }
  std::latch begun{1}, released{1};
};

TEST_F(TlsTest, OthersAreServedWhileAHandshakeComputes) {
  HeldHandshake held;
  TestServer server(held.options(*server_context({file("tls.crt"), file("tls.key")})));
  const std::jthread newcomer([&] { EXPECT_EQ(echo(server, trusting("ca.crt"), "late"), "late"); });
  held.begun.wait();
  EXPECT_EQ(echo(server, {}, "meanwhile"), "meanwhile");
  held.released.count_down();
}

TEST_F(TlsTest, AConnectionMayCloseWhileItsHandshakeComputes) {
  HeldHandshake held;
  TestServer server(held.options(*server_context({file("tls.crt"), file("tls.key")})));
  const std::jthread newcomer([&] { EXPECT_FALSE(echo(server, trusting("ca.crt"), "never")); });
  held.begun.wait();
  server.run([&] { server.server->close_all("test"); });
  EXPECT_TRUE(server.handler.closed.wait_for(1));
  held.released.count_down();
  EXPECT_EQ(echo(server, {}, "afterwards"), "afterwards");
}

TEST_F(TlsTest, MistakesInFilesAreNamed) {
  const auto mistake = [&](const std::string& certificate, const std::string& key) {
    const auto layer = server_context({file(certificate), file(key)});
    return layer ? "" : layer.error().message;
  };
  EXPECT_EQ(mistake("tls.crt", "tls.key"), "");
  EXPECT_THAT(mistake("none.crt", "tls.key"), HasSubstr("none.crt: No such file"));
  EXPECT_THAT(mistake("ca.crt", "tls.key"), HasSubstr("tls.key: key values mismatch"));
  EXPECT_THAT(client_context({file("tls.key")}).error().message, HasSubstr("tls.key: "));
}

TEST_F(TlsTest, NoiseInsteadOfAHandshakeClosesTheConnection) {
  TestServer server(options(true));
  net::RawPeer peer(server.port());
  peer.send(std::string("\x16\x03\x01\x00\x05hello", 10));
  EXPECT_TRUE(server.handler.closed.wait_for(1));
  EXPECT_EQ(echo(server, trusting("ca.crt"), "secret"), "secret");
}

}  // namespace
}  // namespace gantry::tls
