#include "streams/adapters/relay/relay.h"

#include <algorithm>
#include <array>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <set>
#include <utility>

namespace adapters {
namespace {

namespace asio = ports::asio;

// A stream that moves is looked for so long, with a pause before each hop but the first that
// doubles. Who kept the request for longer, as an owner does a long poll, was found: the search
// begins anew.
constexpr std::chrono::seconds kPatience(5);
constexpr std::chrono::milliseconds kFirstPause(8);
constexpr std::chrono::milliseconds kLongestPause(64);
constexpr std::chrono::seconds kHeldRequestTime(1);
// Of the length of what is passed on whole: less than a megabyte.
constexpr std::size_t kShortDigits = 6;

/// Of one connection only, or made anew by whoever sends on.
bool is_of_the_hop(std::string_view name) {
  static constexpr std::array<std::string_view, 11> kNames{
      "Connection", "Keep-Alive", "Host",   "Content-Length",     "Transfer-Encoding",  "TE",
      "Trailer",    "Upgrade",    "Expect", "Proxy-Authenticate", "Proxy-Authorization"};
  return std::any_of(kNames.begin(), kNames.end(),
                     [name](std::string_view one) { return core::equal_without_case(one, name); });
}

bool is_change(core::HttpMethod method) {
  return method == core::HttpMethod::post || method == core::HttpMethod::put ||
         method == core::HttpMethod::remove;
}

/// What the other server cannot see: whom the client asked, and whether by TLS. It names addresses
/// in its answers as the client knows them.
void say_whom_it_asked(const core::HttpFields& fields, core::HttpHeaderText& headers) {
  if (!fields.has("X-Forwarded-Proto")) headers.add("X-Forwarded-Proto", "http");
  if (!fields.has("X-Forwarded-Host")) {
    headers.add("X-Forwarded-Host", fields.find("Host").value_or("localhost"));
  }
}

HttpCall call_of(core::HttpRequest& request, const std::string& mark) {
  HttpCall call;
  call.method = request.method;
  say_whom_it_asked(request.fields, call.headers);
  for (std::size_t i = 0; i < request.fields.size(); ++i) {
    if (is_of_the_hop(request.fields.name(i))) continue;
    call.headers.add(request.fields.name(i), request.fields.value(i));
  }
  call.headers.add_lines(mark);
  call.body = std::move(request.body);
  return call;
}

core::HttpResponse head_of(const HttpAnswer& answer) {
  core::HttpResponse head;
  head.status = answer.status;
  for (std::size_t i = 0; i < answer.fields.size(); ++i) {
    if (is_of_the_hop(answer.fields.name(i))) continue;
    head.headers.add(answer.fields.name(i), answer.fields.value(i));
  }
  return head;
}

/// Whether all of it is sent in one go. What is longer, or of unknown length, is sent as it comes.
bool is_short_answer(core::HttpMethod method, const HttpAnswer& answer) {
  if (method == core::HttpMethod::head || answer.status == 204 || answer.status == 304) return true;
  const std::string_view length = answer.fields.find("Content-Length").value_or("");
  return !length.empty() && length.size() <= kShortDigits;
}

}  // namespace

/// Connections of one network thread, used there alone.
struct HttpRelay::Thread {
  explicit Thread(asio::any_io_executor made_for) : executor(std::move(made_for)) {}
  asio::any_io_executor executor;
  std::map<std::string, std::vector<std::unique_ptr<HttpClient>>> idle;
  std::set<HttpClient*> live;  // Those that wait for news.
  bool is_stopping = false;    // Nothing is kept any more: what is idle would outlive the thread.
};

/// A connection while it is used. Kept for the next one only if it was given back.
class HttpRelay::Loan {
 public:
  Loan(Thread& thread, const HttpUrl& url, const HttpRelayOptions& options, bool is_live)
      : thread_(thread),
        place_(url.host + (url.is_secure ? " tls " : " ") + url.port),
        most_idle_(options.kept_idle) {
    auto& idle = thread_.idle[place_];
    if (idle.empty()) {
      HttpClientOptions client;
      client.silence_timeout = options.silence_timeout;
      if (url.is_secure) client.tls = options.trust;
      client_ = std::make_unique<HttpClient>(thread_.executor, url.host, url.port, client);
    } else {
      client_ = std::move(idle.back());
      idle.pop_back();
    }
    if (is_live) thread_.live.insert(client_.get());
  }
  Loan(const Loan&) = delete;
  Loan& operator=(const Loan&) = delete;
  ~Loan() { thread_.live.erase(client_.get()); }

  HttpClient& client() { return *client_; }
  void give_back() {
    auto& idle = thread_.idle[place_];
    if (thread_.is_stopping || idle.size() >= most_idle_) return;
    thread_.live.erase(client_.get());
    idle.push_back(std::move(client_));
  }

 private:
  Thread& thread_;
  std::string place_;
  std::size_t most_idle_;
  std::unique_ptr<HttpClient> client_;
};

HttpRelay::HttpRelay(std::vector<asio::any_io_executor> threads, HttpRelayOptions options)
    : options_(std::move(options)) {
  for (auto& executor : threads) threads_.push_back(std::make_unique<Thread>(std::move(executor)));
}

HttpRelay::~HttpRelay() = default;

void HttpRelay::end_live_reads() {
  are_live_reads_over_ = true;
  for (const auto& thread : threads_) {
    asio::post(thread->executor, [one = thread.get()] {
      one->is_stopping = true;
      one->idle.clear();
      for (HttpClient* client : one->live) client->close();
    });
  }
}

ports::Task<void> HttpRelay::relay(ports::HttpExchange& exchange, std::string url, bool is_live) {
  const bool changes = is_change(exchange.request().method);
  const auto done = co_await pass_on(exchange, std::move(url), is_live);
  if (done) co_return;
  // Rule P20: the other server may have done what it was asked for, or do it yet.
  const bool is_unknown = changes && done.error().code == core::Errc::unknown;
  core::HttpResponse refusal;
  refusal.status = 503;
  refusal.headers.add_lines(options_.own_headers);
  refusal.headers.add("Content-Type", "text/plain; charset=utf-8");
  refusal.headers.add("Cache-Control", "no-store");
  refusal.headers.add("Retry-After", "1");
  if (is_unknown) refusal.headers.add("Stream-Outcome", "unknown");
  refusal.body.emplace_back(std::string(is_unknown ? "outcome unknown: " : "") +
                            "cannot forward the request to the node that owns this stream: " +
                            done.error().context + "\n");
  exchange.respond(std::move(refusal));
}

/// An error is for the client; what breaks off once its answer has begun breaks its connection.
ports::Task<core::Result<void>> HttpRelay::pass_on(ports::HttpExchange& exchange, std::string url,
                                                   bool is_live) {
  using Clock = std::chrono::steady_clock;
  HttpCall call = call_of(exchange.request(), options_.mark);
  std::chrono::milliseconds pause(0);
  for (auto give_up = Clock::now() + kPatience; Clock::now() < give_up;) {
    if (is_live && are_live_reads_over_) {
      co_return core::fail(core::Errc::unavailable, "this node is shutting down");
    }
    CO_TRY(const HttpUrl place, parse_http_url(url));
    call.target = place.target;
    Loan loan(*threads_[exchange.thread()], place, options_, is_live);
    HttpCall copy = call;
    const auto asked = Clock::now();
    CO_TRY(const HttpAnswer answer, co_await loan.client().begin(std::move(copy)));
    if (answer.status != 307) {
      CO_TRY_VOID(co_await pass_back(exchange, loan.client(), answer));
      loan.give_back();
      co_return core::Result<void>{};
    }
    url = std::string(answer.fields.find("Location").value_or(""));
    if (Clock::now() - asked > kHeldRequestTime) give_up = Clock::now() + kPatience;
    if (pause > pause.zero()) {
      asio::steady_timer timer(co_await asio::this_coro::executor, pause);
      co_await timer.async_wait(asio::as_tuple(asio::use_awaitable));
    }
    pause = std::clamp(2 * pause, kFirstPause, kLongestPause);
  }
  co_return core::fail(core::Errc::unavailable,
                       "the stream is moving to another node; retry shortly");
}

ports::Task<core::Result<void>> HttpRelay::pass_back(ports::HttpExchange& exchange,
                                                     HttpClient& from, const HttpAnswer& answer) {
  core::HttpResponse head = head_of(answer);
  const bool is_short = is_short_answer(exchange.request().method, answer);
  bool has_begun = false;
  for (;;) {
    auto piece = co_await from.read_some();
    if (!piece && !has_begun) co_return std::unexpected<core::Error>(piece.error());
    if (!piece) {
      exchange.abort();
      co_return core::Result<void>{};
    }
    if (piece->empty()) break;
    if (is_short) {
      head.body.emplace_back(std::move(*piece));
      continue;
    }
    if (!has_begun) exchange.begin(std::exchange(head, core::HttpResponse()));
    has_begun = true;
    std::vector<core::Bytes> parts{core::Bytes(std::move(*piece))};
    if (!co_await exchange.write(std::move(parts))) {
      from.close();  // Nobody takes the rest.
      co_return core::Result<void>{};
    }
  }
  if (!has_begun) exchange.respond(std::move(head));
  co_return core::Result<void>{};
}

}  // namespace adapters
