#include "streams/adapters/s3/transport.h"

#include <curl/curl.h>
#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstring>
#include <deque>
#include <list>
#include <mutex>
#include <optional>
#include <thread>

#include "base/adapters/files/worker_pool.h"
#include "base/core/check.h"

namespace adapters::s3 {
namespace {

using Outcome = core::Result<Answer>;
using WaiterPtr = std::shared_ptr<Waiter<Outcome>>;

constexpr long kTrustSeconds = 60;  // Reading whom the system trusts takes some 20 ms.

void initialise_once() {
  static const CURLcode done = curl_global_init(CURL_GLOBAL_DEFAULT);
  CHECK(done == CURLE_OK);
}

/// Where in the parts of a body the next byte to send is.
struct Cursor {
  std::size_t part = 0;
  std::size_t position = 0;
};

/// A request and all that libcurl refers to while it is under way.
struct Flight {
  Call call;
  WaiterPtr waiter;
  Answer answer;
  Cursor cursor;
  CURL* easy = nullptr;
  curl_slist* headers = nullptr;
  std::array<char, CURL_ERROR_SIZE> problem{};

  Flight(Call given, WaiterPtr who) : call(std::move(given)), waiter(std::move(who)) {}
  Flight(const Flight&) = delete;
  Flight& operator=(const Flight&) = delete;
  ~Flight() {
    curl_easy_cleanup(easy);
    curl_slist_free_all(headers);
  }
};

std::size_t read_body(char* to, std::size_t size, std::size_t count, void* given) {
  auto& flight = *static_cast<Flight*>(given);
  const std::vector<core::Bytes>& parts = flight.call.body;
  Cursor& at = flight.cursor;
  std::size_t copied = 0;
  while (copied < size * count && at.part < parts.size()) {
    const std::string_view left = parts[at.part].view().substr(at.position);
    const std::size_t taken = std::min(left.size(), size * count - copied);
    if (taken > 0) std::memcpy(to + copied, left.data(), taken);
    copied += taken;
    at.position += taken;
    if (taken == left.size()) at = Cursor{at.part + 1, 0};
  }
  return copied;
}

/// libcurl sends a body again if a kept connection turns out to be closed.
int rewind_body(void* given, curl_off_t offset, int origin) {
  if (offset != 0 || origin != SEEK_SET) return CURL_SEEKFUNC_CANTSEEK;
  static_cast<Flight*>(given)->cursor = {};
  return CURL_SEEKFUNC_OK;
}

std::size_t take_body(char* data, std::size_t size, std::size_t count, void* given) {
  auto& flight = *static_cast<Flight*>(given);
  if (flight.answer.body.size() + size * count > flight.call.most_answer) return 0;
  flight.answer.body.append(data, size * count);
  return size * count;
}

std::size_t take_header(char* data, std::size_t size, std::size_t count, void* given) {
  auto& flight = *static_cast<Flight*>(given);
  const std::string_view line(data, size * count);
  if (line.starts_with("HTTP/")) {  // Another answer begins, as after 100 Continue.
    flight.answer.headers.clear();
    flight.answer.body.clear();
  }
  const std::size_t colon = line.find(':');
  if (colon == std::string_view::npos) return line.size();
  std::string name(line.substr(0, colon));
  std::transform(name.begin(), name.end(), name.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  std::string_view value = line.substr(colon + 1);
  while (!value.empty() && std::isspace(static_cast<unsigned char>(value.front())) != 0)
    value.remove_prefix(1);
  while (!value.empty() && std::isspace(static_cast<unsigned char>(value.back())) != 0)
    value.remove_suffix(1);
  flight.answer.headers[name] = value;
  return line.size();
}

long milliseconds(core::Time time) {
  return static_cast<long>(std::chrono::ceil<std::chrono::milliseconds>(time).count());
}

template <class T>
void set(CURL* easy, CURLoption option, T value) {
  CHECK(curl_easy_setopt(easy, option, value) == CURLE_OK);
}

void set_up(Flight& flight, const TransportOptions& options) {
  Call& call = flight.call;
  if (call.finish) call.finish(call);
  flight.easy = curl_easy_init();
  CURL* easy = flight.easy;
  CHECK(easy != nullptr);
  set(easy, CURLOPT_URL, call.url.c_str());
  set(easy, CURLOPT_PRIVATE, &flight);
  set(easy, CURLOPT_ERRORBUFFER, flight.problem.data());
  set(easy, CURLOPT_PROTOCOLS_STR, "http,https");
  set(easy, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
  set(easy, CURLOPT_PATH_AS_IS, 1L);  // It is signed as it is.
  set(easy, CURLOPT_NOSIGNAL, 1L);
  set(easy, CURLOPT_TCP_KEEPALIVE, 1L);
  set(easy, CURLOPT_CONNECTTIMEOUT_MS, milliseconds(options.connect_timeout));
  set(easy, CURLOPT_TIMEOUT_MS, milliseconds(call.timeout));
  if (!options.ca_bundle.empty()) set(easy, CURLOPT_CAINFO, options.ca_bundle.c_str());
  // Else whom it trusts is asked anew once a day, and a renewed bundle helps nobody before.
  set(easy, CURLOPT_CA_CACHE_TIMEOUT, kTrustSeconds);
  set(easy, CURLOPT_WRITEFUNCTION, &take_body);
  set(easy, CURLOPT_WRITEDATA, &flight);
  set(easy, CURLOPT_HEADERFUNCTION, &take_header);
  set(easy, CURLOPT_HEADERDATA, &flight);
  if (call.method == "HEAD") {
    set(easy, CURLOPT_NOBODY, 1L);
  } else if (call.method == "PUT" || call.method == "POST") {
    curl_off_t length = 0;
    for (const core::Bytes& part : call.body) length += static_cast<curl_off_t>(part.size());
    set(easy, CURLOPT_UPLOAD, 1L);
    set(easy, CURLOPT_CUSTOMREQUEST, call.method.c_str());
    set(easy, CURLOPT_INFILESIZE_LARGE, length);
    set(easy, CURLOPT_READFUNCTION, &read_body);
    set(easy, CURLOPT_READDATA, &flight);
    set(easy, CURLOPT_SEEKFUNCTION, &rewind_body);
    set(easy, CURLOPT_SEEKDATA, &flight);
  } else if (call.method != "GET") {
    set(easy, CURLOPT_CUSTOMREQUEST, call.method.c_str());
  }
  flight.headers = curl_slist_append(flight.headers, "Expect:");  // Costs a round trip.
  for (const auto& [name, value] : call.headers) {
    // With a colon an empty value would take the header away.
    const std::string line = value.empty() ? name + ";" : fmt::format("{}: {}", name, value);
    flight.headers = curl_slist_append(flight.headers, line.c_str());
  }
  set(easy, CURLOPT_HTTPHEADER, flight.headers);
}

/// What became of a request, in words and by whether any of it was sent.
Answer conclude(Flight& flight, CURLcode code) {
  Answer answer = std::move(flight.answer);
  long status = 0;
  long sent = 0;
  (void)curl_easy_getinfo(flight.easy, CURLINFO_RESPONSE_CODE, &status);
  (void)curl_easy_getinfo(flight.easy, CURLINFO_REQUEST_SIZE, &sent);
  answer.was_sent = sent > 0;
  if (code == CURLE_OK) {
    answer.status = static_cast<int>(status);
    return answer;
  }
  // Half an answer is none: its status does not say what the rest would have.
  answer.problem = flight.problem[0] != '\0' ? flight.problem.data() : curl_easy_strerror(code);
  answer.is_untrusted = code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE;
  answer.body.clear();
  return answer;
}

}  // namespace

class Transport::Worker {
 public:
  explicit Worker(TransportOptions options)
      : options_(std::move(options)), multi_(curl_multi_init()) {
    CHECK(multi_ != nullptr);
    (void)curl_multi_setopt(multi_, CURLMOPT_MAXCONNECTS, static_cast<long>(options_.most_calls));
    thread_ = std::thread([this] { run(); });
  }

  ~Worker() {
    {
      const std::lock_guard lock(mutex_);
      is_ending_ = true;
    }
    (void)curl_multi_wakeup(multi_);
    thread_.join();
    curl_multi_cleanup(multi_);
  }

  void submit(Call call, WaiterPtr waiter) {
    {
      const std::lock_guard lock(mutex_);
      waiting_.push_back(std::make_unique<Flight>(std::move(call), std::move(waiter)));
    }
    (void)curl_multi_wakeup(multi_);
  }

 private:
  void run() {
    while (start_waiting()) {
      int running = 0;
      (void)curl_multi_perform(multi_, &running);
      const bool any_ended = reap();
      // Whoever ended may have left room for one that waits.
      if (!any_ended) (void)curl_multi_poll(multi_, nullptr, 0, 1000, nullptr);
    }
    for (const auto& flight : flying_) {
      (void)curl_multi_remove_handle(multi_, flight->easy);
      give_up(*flight, true);
    }
    flying_.clear();
  }

  /// False once it is to end.
  bool start_waiting() {
    std::deque<std::unique_ptr<Flight>> taken;
    bool is_ending = false;
    {
      const std::lock_guard lock(mutex_);
      is_ending = is_ending_;
      while (!waiting_.empty() && (is_ending || flying_.size() + taken.size() < most())) {
        taken.push_back(std::move(waiting_.front()));
        waiting_.pop_front();
      }
    }
    for (std::unique_ptr<Flight>& flight : taken) {
      if (is_ending) {
        give_up(*flight, false);
        continue;
      }
      set_up(*flight, options_);
      CHECK(curl_multi_add_handle(multi_, flight->easy) == CURLM_OK);
      flying_.push_back(std::move(flight));
    }
    return !is_ending;
  }

  std::size_t most() const { return options_.most_calls; }

  static void give_up(Flight& flight, bool was_sent) {
    Answer answer;
    answer.was_sent = was_sent;
    answer.problem = "the request was cancelled because the object store client is shutting down";
    Waiter<Outcome>::answer(std::move(flight.waiter), std::move(answer));
  }

  bool reap() {
    bool any = false;
    int left = 0;
    while (const CURLMsg* message = curl_multi_info_read(multi_, &left)) {
      if (message->msg != CURLMSG_DONE) continue;
      any = true;
      const CURLcode code = message->data.result;
      CURL* easy = message->easy_handle;
      (void)curl_multi_remove_handle(multi_, easy);
      const auto found = std::find_if(flying_.begin(), flying_.end(),
                                      [easy](const auto& one) { return one->easy == easy; });
      Waiter<Outcome>::answer(std::move((*found)->waiter), conclude(**found, code));
      flying_.erase(found);
    }
    return any;
  }

  const TransportOptions options_;
  CURLM* multi_;
  std::mutex mutex_;
  bool is_ending_ = false;
  std::deque<std::unique_ptr<Flight>> waiting_;
  std::list<std::unique_ptr<Flight>> flying_;  // Of the thread alone.
  std::thread thread_;
};

Transport::Transport(TransportOptions options) {
  initialise_once();
  worker_ = std::make_unique<Worker>(std::move(options));
}

Transport::~Transport() = default;

ports::Task<core::Result<Answer>> Transport::send(Call call) {
  namespace asio = ports::asio;
  return asio::async_initiate<const asio::use_awaitable_t<>, void(Outcome)>(
      [this](auto handler, Call taken) {
        worker_->submit(std::move(taken), Waiter<Outcome>::make(std::move(handler)));
      },
      asio::use_awaitable, std::move(call));
}

}  // namespace adapters::s3
