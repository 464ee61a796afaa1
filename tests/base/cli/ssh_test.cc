#include "base/cli/client/ssh.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <thread>

#include "base/cli/client/client_loop.h"
#include "base/cli/client/endpoints.h"

namespace app::ssh_test {

TEST(SshAddressTest, TheSchemeTheUserAndThePortAreOptional) {
  EXPECT_EQ(parse_ssh_address("a"), (SshAddress{"", "a", 0}));
  EXPECT_EQ(parse_ssh_address("root@my_alias:2222"), (SshAddress{"root", "my_alias", 2222}));
  EXPECT_EQ(parse_ssh_address("SSH://ann@corp.example@[fd00::1]:22/"),
            (SshAddress{"ann@corp.example", "fd00::1", 22}));
}

TEST(SshAddressTest, ItsUrlIsReadAsTheSameAddress) {
  for (const char* url : {"ssh://a", "ssh://root@a.example:22", "ssh://[::1]", "ssh://u@[::1]:2"}) {
    EXPECT_EQ(parse_ssh_address(url).value().url(), url);
  }
}

TEST(SshAddressTest, OptionsShellSyntaxAndPasswordsAreRefused) {
  for (const char* text : {"",
                           "ssh://",
                           "-oProxyCommand=id",
                           "ssh://-v",
                           "-l@a",
                           "root@-a",
                           "a b",
                           "a;id",
                           "$(id)@a",
                           "`id`",
                           "a%h",
                           "a\n",
                           "@a",
                           "root@",
                           "root:secret@a",
                           "a:",
                           "a:0",
                           "a:65536",
                           "a:x",
                           "::1",
                           "[::1",
                           "ssh://a/path",
                           "http://a",
                           "://a"}) {
    EXPECT_FALSE(parse_ssh_address(text)) << text;
  }
}

TEST(SshAddressTest, ApiUrlsCanMixSshAndHttp) {
  const HttpUrls urls = parse_api_urls("ssh://root@a,https://b:8420").value();
  ASSERT_EQ(urls.size(), 2U);
  EXPECT_EQ(urls[0].text(), "ssh://root@a");
  EXPECT_EQ(urls[1].text(), "https://b:8420");
  for (const char* text : {"", "root@a", "ssh://a,", "ssh://a,,ssh://b"}) {
    EXPECT_FALSE(parse_api_urls(text)) << text;
  }
}

/// Responds to one request, and closes the connection when it has received a second one.
void respond_once(adapters::File socket) {
  constexpr std::string_view kResponse = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
  std::array<char, 4096> request{};
  ASSERT_GT(::read(socket.fd(), request.data(), request.size()), 0);
  ASSERT_GT(::write(socket.fd(), kResponse.data(), kResponse.size()), 0);
  ASSERT_GE(::read(socket.fd(), request.data(), request.size()), 0);
}

ports::Task<int> read_twice_and_change(ports::asio::any_io_executor executor,
                                       adapters::HttpClientOptions options) {
  adapters::HttpClient client(std::move(executor), "localhost", "80", std::move(options));
  adapters::HttpCall call;
  call.target = "/";
  for (int i = 0; i < 2; ++i) {
    const auto read = co_await client.request(call);
    EXPECT_TRUE(read);
  }
  call.method = core::HttpMethod::put;
  const auto change = co_await client.request(call);
  EXPECT_TRUE(!change && change.error().code == core::Errc::unknown);
  co_return 0;
}

TEST(DialedConnectionTest, AReadIsRepeatedAfterALossAndAChangeIsNot) {
  std::vector<std::jthread> servers;
  adapters::HttpClientOptions options;
  options.dial = [&servers]() -> core::Result<int> {
    std::array<int, 2> ends{};
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
    servers.emplace_back(respond_once, adapters::File(ends[1]));
    return ends[0];
  };
  run_client([&](auto executor) { return read_twice_and_change(executor, options); });
  EXPECT_EQ(servers.size(), 2U);
}

}  // namespace app::ssh_test
