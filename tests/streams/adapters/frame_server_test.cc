#include "streams/adapters/frames/frame_server.h"

#include <gtest/gtest.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/use_future.hpp>
#include <boost/asio/write.hpp>
#include <csignal>
#include <string>
#include <thread>
#include <vector>

#include "base/adapters/tls/certificate_files.h"
#include "base/core/encoding/fixed.h"
#include "streams/adapters/frames/frame_client.h"
#include "tests/base/support/raw_client.h"
#include "tests/base/support/scratch.h"
#include "tests/base/support/tls_pair.h"

namespace adapters {
namespace {

namespace asio = boost::asio;
using tcp = asio::ip::tcp;

/// Answers with what came, cut into parts of `part` bytes.
class Echo final : public ports::FrameHandler {
 public:
  ports::Task<ports::FrameReply> handle(core::Bytes frame, const std::string&) override {
    ports::FrameReply reply;
    for (std::size_t at = 0; at < frame.size(); at += part) {
      reply.parts.push_back(frame.slice(at, part));
      if (at == 0) reply.parts.emplace_back();  // An empty one is no end.
    }
    co_return reply;
  }
  bool may_overlap(const core::Bytes&) const override { return true; }

  std::size_t part = std::size_t{1} << 20;
};

std::string framed(std::string_view content) {
  std::string frame(4, '\0');
  core::store_be(frame.data(), static_cast<std::int32_t>(content.size()));
  return frame.append(content);
}

std::string pattern(std::size_t size) {
  std::string text(size, '\0');
  for (std::size_t i = 0; i < size; ++i) text[i] = static_cast<char>(i * 31 + (i >> 8) * 7);
  return text;
}

class FrameServerTest : public testing::Test {
 protected:
  FrameServerTest() {
    const auto port = server.listen("127.0.0.1", 0);
    EXPECT_TRUE(port);
    server.serve(echo);
    thread = std::thread([this] { io.run(); });
    client.connect(tcp::endpoint(asio::ip::address_v4::loopback(), *port));
  }
  ~FrameServerTest() override {
    client.close();
    server.stop();
    guard.reset();
    thread.join();
  }

  void send(std::string_view bytes) { asio::write(client, asio::buffer(bytes)); }
  std::string answer() {
    std::string head(4, '\0');
    asio::read(client, asio::buffer(head));
    std::string content(static_cast<std::size_t>(core::load_be<std::int32_t>(head.data())), '\0');
    asio::read(client, asio::buffer(content));
    return content;
  }

  Echo echo;
  asio::io_context io{1};
  asio::executor_work_guard<asio::io_context::executor_type> guard = asio::make_work_guard(io);
  FrameServer server{std::vector<asio::any_io_executor>{io.get_executor()}};
  std::thread thread;
  asio::io_context mine;
  tcp::socket client{mine};
};

TEST_F(FrameServerTest, FramesThatComeTogetherAreAnsweredOneByOneInOrder) {
  std::string all;
  for (const std::size_t size : std::vector<std::size_t>{1, 5'000, 3, 4'096, 4'095, 100'000, 2})
    all += framed(pattern(size));
  send(all);
  for (const std::size_t size : std::vector<std::size_t>{1, 5'000, 3, 4'096, 4'095, 100'000, 2}) {
    EXPECT_EQ(answer(), pattern(size));
  }
}

TEST_F(FrameServerTest, AFrameThatComesByteByByteIsWhole) {
  const std::string frame = framed("slowly");
  for (const char& byte : frame) send({&byte, 1});
  EXPECT_EQ(answer(), "slowly");
}

TEST_F(FrameServerTest, FramesOfManyMegabytesComeAndGoWhole) {
  const std::string large = pattern(9'000'001);
  std::thread sender([&] { send(framed(large) + framed("next")); });
  const bool is_same = answer() == large;
  EXPECT_TRUE(is_same);
  EXPECT_EQ(answer(), "next");
  sender.join();
}

TEST_F(FrameServerTest, AnAnswerMayHaveMorePartsThanOneSystemCallTakes) {
  echo.part = 100;
  const std::string large = pattern(500'000);
  std::thread sender([&] { send(framed(large)); });
  const bool is_same = answer() == large;
  EXPECT_TRUE(is_same);
  sender.join();
}

TEST_F(FrameServerTest, FramesOfAnySizeComeAndGoWholeThroughTls) {
  std::signal(SIGPIPE, SIG_IGN);  // As main does.
  const tests::Scratch scratch;
  const support::TlsPair pair = support::make_tls_pair("DNS:localhost,IP:127.0.0.1");
  tests::write_file(scratch.path("cert"), pair.certificate);
  tests::write_file(scratch.path("key"), pair.key);
  const auto files = CertificateFiles::open(scratch.path("cert"), scratch.path("key"));
  ASSERT_TRUE(files);
  FrameServer secure(std::vector<asio::any_io_executor>{io.get_executor()});
  const auto port = secure.listen("127.0.0.1", 0, {}, files->get());
  ASSERT_TRUE(port);
  secure.serve(echo);
  echo.part = 5'000;  // Several to a record, and some in two.
  FrameClientOptions options;
  options.tls = std::make_shared<TlsTrust>(scratch.path("cert"));
  FrameClient one(mine.get_executor(), "127.0.0.1", *port, options);
  for (const std::size_t size : std::vector<std::size_t>{1, 16'384, 100'000, 20'000'000, 7}) {
    mine.restart();
    auto answer = asio::co_spawn(
        mine, one.exchange(framed(pattern(size)), std::chrono::seconds(60)), asio::use_future);
    while (answer.wait_for(std::chrono::seconds(0)) != std::future_status::ready) mine.run_one();
    const auto told = answer.get();
    ASSERT_TRUE(told) << told.error().context;
    const bool is_same = *told == pattern(size);
    EXPECT_TRUE(is_same) << size;
  }
  secure.stop();
}

TEST_F(FrameServerTest, AFrameCountsWhileItComesIn) {
  FrameLimits limits;
  limits.memory = std::make_shared<ports::RequestMemory>(30 << 20, [] { return core::Time(0); });
  FrameServer small(std::vector<asio::any_io_executor>{io.get_executor()});
  const auto port = small.listen("127.0.0.1", 0, limits);
  ASSERT_TRUE(port);
  small.serve(echo);
  support::RawClient slow(*port);
  const std::string most = framed(pattern(std::size_t{25} << 20)).substr(0, std::size_t{20} << 20);
  ASSERT_TRUE(slow.say(most));  // More than the system keeps: most of it was read.
  support::RawClient late(*port);
  (void)late.say(most);
  EXPECT_EQ(late.hear_all(), "");  // It is cut, and not waited for.
  EXPECT_EQ(small.stats().cut, 1u);
  small.stop();
}

}  // namespace
}  // namespace adapters
