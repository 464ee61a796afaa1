#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <csignal>

#include "base/adapters/http/client.h"
#include "base/adapters/tls/certificate_files.h"
#include "base/adapters/tls/certificate_names.h"
#include "tests/base/adapters/http_fixture.h"
#include "tests/base/support/raw_client.h"
#include "tests/base/support/scratch.h"
#include "tests/base/support/tls_pair.h"
#include "tests/base/support/wait_until.h"

namespace adapters {
namespace {

using support::make_tls_pair;
using testing::HasSubstr;
using testing::Not;

class TlsTest : public testing::Test {
 protected:
  TlsTest() {
    std::signal(SIGPIPE, SIG_IGN);  // As main does.
    write(make_tls_pair("DNS:localhost,IP:127.0.0.1"));
    certificate = CertificateFiles::open(scratch.path("cert"), scratch.path("key")).value();
  }

  void write(const support::TlsPair& pair) const {
    tests::write_file(scratch.path("cert"), pair.certificate);
    tests::write_file(scratch.path("key"), pair.key);
  }

  std::uint16_t listen(HttpLimits limits = {}) {
    limits.max_body = 64 << 20;
    return server.listen("127.0.0.1", 0, handler, limits, {}, certificate.get()).value();
  }

  /// A client that believes whom the file `cert` vouches for as it is now.
  HttpClient client(std::uint16_t port, const std::string& host = "localhost") {
    HttpClientOptions options;
    options.tls = std::make_shared<TlsTrust>(scratch.path("cert"));
    return {io.get_executor(), host, std::to_string(port), std::move(options)};
  }

  core::Result<HttpAnswer> ask(HttpClient& client, std::string target, std::string body = {}) {
    HttpCall call{core::HttpMethod::post, std::move(target), {}, std::move(body)};
    auto future =
        boost::asio::co_spawn(io, client.request(std::move(call)), boost::asio::use_future);
    while (future.wait_for(std::chrono::seconds(0)) != std::future_status::ready) io.run_one();
    return future.get();
  }

  tests::Scratch scratch;
  std::unique_ptr<CertificateFiles> certificate;
  boost::asio::io_context io;
  TestHandler handler;
  HttpServer server{1};
};

TEST_F(TlsTest, RequestsShareOneConnectionWhateverTheirSize) {
  const std::uint16_t port = listen();
  HttpClient one = client(port);
  for (const std::size_t size : {5UL, 16'384UL, 20'000'000UL, 1UL}) {
    const std::string body(size, 'x');
    const auto answer = ask(one, "/echo", body);
    ASSERT_TRUE(answer) << answer.error().context;
    EXPECT_TRUE(answer->body == body);
  }
  EXPECT_EQ(server.connections(), 1U);
}

TEST_F(TlsTest, AHandlerSeesHowItsClientCame) {
  HttpClient one = client(listen());
  EXPECT_THAT(ask(one, "/fields")->body, HasSubstr("X-Forwarded-Proto"));
  support::RawClient plain(server.listen("127.0.0.1", 0, handler).value());
  plain.say("GET /fields HTTP/1.0\r\n\r\n");
  EXPECT_THAT(plain.hear_all(), Not(HasSubstr("X-Forwarded-Proto")));
}

TEST_F(TlsTest, OnlyWhoTheCertificateNamesIsSpokenTo) {
  const std::uint16_t port = listen();
  HttpClient by_address = client(port, "127.0.0.1");
  EXPECT_TRUE(ask(by_address, "/echo"));
  HttpClient by_another = client(port, "127.0.0.2");
  // Nobody listens there, but on many a machine 127.0.0.2 is the same one.
  EXPECT_EQ(ask(by_another, "/echo").error().code, core::Errc::unavailable);
  HttpClientOptions others;
  others.tls = std::make_shared<TlsTrust>();
  HttpClient stranger(io.get_executor(), "localhost", std::to_string(port), others);
  const auto refused = ask(stranger, "/echo");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, core::Errc::unavailable);
  EXPECT_THAT(refused.error().context, HasSubstr("certificate verification failed"));
}

TEST_F(TlsTest, WhoSpeaksPlainHttpIsToldSo) {
  support::RawClient plain(listen());
  ASSERT_TRUE(plain.say("GET / HTTP/1.1\r\nHost: x\r\n\r\n"));
  const std::string heard = plain.hear_all();
  EXPECT_THAT(heard, HasSubstr("HTTP/1.1 400"));
  EXPECT_THAT(heard, HasSubstr("use an https:// URL"));
}

TEST_F(TlsTest, WhoIsOnThisMachineMayHaveAHandlerOfItsOwnWithoutTls) {
  class Local : public ports::HttpHandler {
    ports::Task<void> handle(ports::HttpExchange& exchange) override {
      core::HttpResponse response;
      response.status = 299;
      exchange.respond(std::move(response));
      co_return;
    }
  } local;
  support::RawClient plain(
      server.listen("0.0.0.0", 0, handler, {}, {}, certificate.get(), &local).value());
  ASSERT_TRUE(plain.say("GET / HTTP/1.0\r\n\r\n"));
  EXPECT_THAT(plain.hear_all(), HasSubstr("HTTP/1.1 299"));
}

TEST_F(TlsTest, WhoSaysNothingIsCut) {
  HttpLimits limits;
  limits.head_timeout = std::chrono::milliseconds(50);
  support::RawClient silent(listen(limits));
  EXPECT_EQ(silent.hear_all(), "");
}

TEST_F(TlsTest, AHandlerHearsThatItsClientIsGone) {
  const std::uint16_t port = listen();
  HttpClient waiting = client(port);
  HttpCall call{core::HttpMethod::get, "/wait", {}, {}};
  auto future =
      boost::asio::co_spawn(io, waiting.request(std::move(call)), boost::asio::use_future);
  auto began = handler.waiting.get_future();
  tests::wait_until([&] {
    io.poll();
    return began.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  });
  waiting.close();
  EXPECT_EQ(handler.woke.get_future().get(), ports::HttpWake::peer_gone);
  while (future.wait_for(std::chrono::seconds(0)) != std::future_status::ready) io.run_one();
}

TEST_F(TlsTest, ARenewedCertificateIsShownToWhoComesNext) {
  const std::uint16_t port = listen();
  HttpClient before = client(port);
  ASSERT_TRUE(ask(before, "/echo"));

  // A key that is another certificate's: nothing changes.
  const auto old = certificate->context();
  const support::TlsPair fresh = make_tls_pair("DNS:localhost");
  const std::string former = tests::read_file(scratch.path("key"));
  tests::write_file(scratch.path("cert"), fresh.certificate);
  EXPECT_FALSE(make_server_context(fresh.certificate, former));

  tests::write_file(scratch.path("key"), fresh.key);
  tests::wait_until([&] { return certificate->context() != old; });
  HttpClient after = client(port);
  EXPECT_TRUE(ask(after, "/echo"));
  EXPECT_TRUE(ask(before, "/echo"));  // On its old connection.
}

// As certbot has it: what is named is a link, which a renewal has lead to new files.
TEST_F(TlsTest, ALinkThatLeadsElsewhereIsARenewal) {
  const auto write_pair = [this](const std::string& folder) {
    const support::TlsPair pair = make_tls_pair("DNS:localhost");
    std::filesystem::create_directory(scratch.path(folder));
    tests::write_file(scratch.path(folder) + "/cert", pair.certificate);
    tests::write_file(scratch.path(folder) + "/key", pair.key);
  };
  write_pair("one");
  write_pair("two");
  std::filesystem::create_directory_symlink("one", scratch.path("live"));
  const auto linked =
      CertificateFiles::open(scratch.path("live") + "/cert", scratch.path("live") + "/key").value();
  const auto old = linked->context();
  std::filesystem::create_directory_symlink("two", scratch.path("next"));
  std::filesystem::rename(scratch.path("next"), scratch.path("live"));
  tests::wait_until([&] { return linked->context() != old; });
}

TEST_F(TlsTest, WhomAProcessBelievesIsReadAgainWhenItChanges) {
  const std::uint16_t port = listen();
  HttpClientOptions options;
  options.tls = std::make_shared<TlsTrust>(scratch.path("authorities"));
  tests::write_file(scratch.path("authorities"), tests::read_file(scratch.path("cert")));
  options.tls->follow_file();
  const auto asks = [&] {
    HttpClient client(io.get_executor(), "localhost", std::to_string(port), options);
    return ask(client, "/echo").has_value();
  };
  EXPECT_TRUE(asks());

  const auto old = certificate->context();
  write(make_tls_pair("DNS:localhost"));
  tests::wait_until([&] { return certificate->context() != old; });
  EXPECT_FALSE(asks());  // Nobody it knows has signed that.
  tests::write_file(scratch.path("authorities"), tests::read_file(scratch.path("cert")));
  tests::wait_until([&] { return asks(); });
}

TEST(TlsContextTest, WhatIsOfNoUseIsRefusedWithTheReason) {
  const support::TlsPair one = make_tls_pair("DNS:a");
  const support::TlsPair other = make_tls_pair("DNS:b");
  EXPECT_TRUE(make_server_context(one.certificate, one.key));
  EXPECT_EQ(make_server_context("", one.key).error().context, "not a valid PEM certificate");
  EXPECT_EQ(make_server_context(one.certificate, "").error().context,
            "not a valid PEM private key");
  EXPECT_EQ(make_server_context(one.certificate, other.key).error().context,
            "the private key does not match the certificate");
  EXPECT_EQ(make_client_context("nothing").error().context, "the file contains no PEM certificate");
}

TEST(CertificateNamesTest, OnlyTheListedNamesAndAddressesMatch) {
  const std::string pem = make_tls_pair("DNS:a.example,DNS:10.0.0.2,IP:10.0.0.1").certificate;
  EXPECT_TRUE(certificate_has_name(pem, "a.example"));
  EXPECT_TRUE(certificate_has_name(pem, "10.0.0.1"));
  for (const char* other : {"b.example", ".example", "10.0.0.2", ""}) {
    EXPECT_FALSE(certificate_has_name(pem, other)) << other;
  }
  EXPECT_FALSE(certificate_has_name("", "a.example"));
}

}  // namespace
}  // namespace adapters
