#include "base/adapters/curl/curl_client.h"

#include <curl/curl.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <list>
#include <mutex>
#include <thread>

#include "base/core/check.h"
#include "base/core/encoding/ascii.h"
#include "base/core/encoding/number.h"

namespace adapters {
namespace {

/// libcurl's default of a day would delay a renewed CA bundle. Loading a bundle takes about 20 ms.
constexpr long kCaCacheSeconds = 60;
/// A Content-Length is trusted up to this size before the bytes have arrived.
constexpr std::uint64_t kMaxReservedBytes = 16u << 20;
/// For large responses. libcurl's default of 16 KiB needs many more system calls.
constexpr long kLargeReceiveBuffer = 256L << 10;

template <class Unit>
long curl_duration(core::Time time) {
  return static_cast<long>(std::chrono::ceil<Unit>(time).count());
}

/// One request, and the memory to which libcurl refers while the request runs.
class CurlTransfer {
 public:
  explicit CurlTransfer(CurlRequest request) : request_(std::move(request)) {}
  CurlTransfer(const CurlTransfer&) = delete;
  CurlTransfer& operator=(const CurlTransfer&) = delete;
  ~CurlTransfer() {
    curl_easy_cleanup(easy_);
    curl_slist_free_all(headers_);
  }

  CURL* handle() const { return easy_; }

  void prepare() {
    if (request_.sign) request_.sign(request_);
    easy_ = curl_easy_init();
    CHECK(easy_ != nullptr);
    set_connection();
    set_request();
    set(CURLOPT_ERRORBUFFER, problem_.data());
    set(CURLOPT_HEADERFUNCTION, &call<&CurlTransfer::receive_header>);
    set(CURLOPT_HEADERDATA, this);
    set(CURLOPT_WRITEFUNCTION, &call<&CurlTransfer::receive_body>);
    set(CURLOPT_WRITEDATA, this);
  }

  core::Result<CurlResponse> finish(CURLcode code) {
    if (callback_error_) return std::unexpected(*callback_error_);
    response_.status = static_cast<int>(info(CURLINFO_RESPONSE_CODE));
    response_.was_sent = info(CURLINFO_REQUEST_SIZE) > 0;
    if (code == CURLE_WRITE_ERROR) {
      response_.problem = response_.brief_problem =
          fmt::format("the response is larger than {} bytes", request_.max_response_bytes);
    } else if (code != CURLE_OK) {
      response_.brief_problem = curl_easy_strerror(code);
      response_.problem = problem_[0] != '\0' ? problem_.data() : response_.brief_problem;
    }
    response_.is_untrusted =
        code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE;
    return std::move(response_);
  }

 private:
  template <class T>
  void set(CURLoption option, T value) {
    CHECK(curl_easy_setopt(easy_, option, value) == CURLE_OK);
  }

  long info(CURLINFO which) const {
    long value = 0;
    (void)curl_easy_getinfo(easy_, which, &value);
    return value;
  }

  void set_connection() {
    using std::chrono::milliseconds;
    set(CURLOPT_PROTOCOLS_STR, "http,https");
    set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_TCP_KEEPALIVE, 1L);
    set(CURLOPT_CA_CACHE_TIMEOUT, kCaCacheSeconds);
    set(CURLOPT_TIMEOUT_MS, curl_duration<milliseconds>(request_.timeout));
    set(CURLOPT_CONNECTTIMEOUT_MS, curl_duration<milliseconds>(request_.connect_timeout));
    if (request_.max_response_bytes > kLargeReceiveBuffer)
      set(CURLOPT_BUFFERSIZE, kLargeReceiveBuffer);
    if (request_.stall_timeout > core::Time(0)) {
      set(CURLOPT_LOW_SPEED_LIMIT, 1L);
      set(CURLOPT_LOW_SPEED_TIME, curl_duration<std::chrono::seconds>(request_.stall_timeout));
    }
    if (!request_.ca_bundle.empty()) set(CURLOPT_CAINFO, request_.ca_bundle.c_str());
    if (!request_.socket_path.empty()) set(CURLOPT_UNIX_SOCKET_PATH, request_.socket_path.c_str());
    if (request_.abandons_lookup) set(CURLOPT_QUICK_EXIT, 1L);
    if (!request_.may_use_proxy) set(CURLOPT_PROXY, "");
    if (request_.cancel != nullptr) {
      set(CURLOPT_NOPROGRESS, 0L);
      set(CURLOPT_XFERINFOFUNCTION, &is_cancelled);
      set(CURLOPT_XFERINFODATA, request_.cancel);
    }
  }

  void set_request() {
    const std::string& method = request_.method;
    set(CURLOPT_URL, request_.url.c_str());
    set(CURLOPT_PATH_AS_IS, request_.sign ? 1L : 0L);
    if (!request_.s3_login.empty()) {
      set(CURLOPT_AWS_SIGV4, "aws:amz:us-east-1:s3");
      set(CURLOPT_USERPWD, request_.s3_login.c_str());
    }
    if (method == "HEAD") {
      set(CURLOPT_NOBODY, 1L);
    } else if (method != "GET") {
      set(CURLOPT_CUSTOMREQUEST, method.c_str());
    }
    if (method == "PUT" || method == "POST") {
      const auto length = static_cast<curl_off_t>(core::total_size(request_.body));
      set(CURLOPT_UPLOAD, 1L);
      if (!request_.produce) set(CURLOPT_INFILESIZE_LARGE, length);
      set(CURLOPT_READFUNCTION, &call<&CurlTransfer::send_body>);
      set(CURLOPT_READDATA, this);
      set(CURLOPT_SEEKFUNCTION, &rewind_body);
      set(CURLOPT_SEEKDATA, this);
    }
    // That header would cost a round trip. libcurl 7.88 would sign it although it is removed.
    if (request_.s3_login.empty()) headers_ = curl_slist_append(headers_, "Expect:");
    for (const auto& [name, value] : request_.headers) {
      // libcurl removes a header that has nothing after its colon.
      const std::string line = value.empty() ? name + ";" : fmt::format("{}: {}", name, value);
      headers_ = curl_slist_append(headers_, line.c_str());
    }
    set(CURLOPT_HTTPHEADER, headers_);
  }

  template <auto Method>
  static std::size_t call(char* data, std::size_t size, std::size_t count, void* self) {
    return (static_cast<CurlTransfer*>(self)->*Method)({data, size * count});
  }

  static int is_cancelled(void* cancel, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return static_cast<const std::atomic<bool>*>(cancel)->load() ? 1 : 0;
  }

  /// libcurl sends the body again if the server has closed a reused connection.
  static int rewind_body(void* self, curl_off_t offset, int origin) {
    auto& transfer = *static_cast<CurlTransfer*>(self);
    if (transfer.request_.produce || offset != 0 || origin != SEEK_SET)
      return CURL_SEEKFUNC_CANTSEEK;
    transfer.next_part_ = 0;
    transfer.unsent_ = {};
    return CURL_SEEKFUNC_OK;
  }

  std::size_t send_body(std::span<char> buffer) {
    if (request_.produce) {
      const auto length = request_.produce(buffer);
      if (!length) callback_error_ = length.error();
      return length ? *length : CURL_READFUNC_ABORT;
    }
    std::size_t filled = 0;
    while (filled < buffer.size() && (!unsent_.empty() || next_part_ < request_.body.size())) {
      if (unsent_.empty()) unsent_ = request_.body[next_part_++].view();
      const std::size_t copied = unsent_.copy(buffer.data() + filled, buffer.size() - filled);
      unsent_.remove_prefix(copied);
      filled += copied;
    }
    return filled;
  }

  std::size_t receive_header(std::string_view line) {
    if (line.starts_with("HTTP/")) {  // Another response begins, as after 100 Continue.
      response_.headers.clear();
      response_.body.clear();
    }
    if (const std::size_t colon = line.find(':'); colon != std::string_view::npos) {
      response_.headers[core::lower_case(line.substr(0, colon))] =
          core::trimmed(line.substr(colon + 1), " \t\r\n");
    }
    return line.size();
  }

  void begin_body() {
    if (request_.has_content && info(CURLINFO_RESPONSE_CODE) / 100 == 2)
      *request_.has_content = true;
    const auto length = core::parse_number<std::uint64_t>(response_.header("content-length"));
    response_.body.reserve(
        std::min({length.value_or(0), request_.max_response_bytes, kMaxReservedBytes}));
  }

  /// A result of 0 aborts the request.
  std::size_t receive_body(std::string_view bytes) {
    if (request_.consume && info(CURLINFO_RESPONSE_CODE) == 200) {
      const auto consumed = request_.consume(bytes);
      if (!consumed) callback_error_ = consumed.error();
      return consumed ? bytes.size() : 0;
    }
    if (response_.body.size() + bytes.size() > request_.max_response_bytes) return 0;
    if (response_.body.empty()) begin_body();
    response_.body += bytes;
    return bytes.size();
  }

  CurlRequest request_;
  CurlResponse response_;
  std::optional<core::Error> callback_error_;
  std::size_t next_part_ = 0;
  std::string_view unsent_;  // The rest of the part before `next_part_`.
  CURL* easy_ = nullptr;
  curl_slist* headers_ = nullptr;
  std::array<char, CURL_ERROR_SIZE> problem_{};
};

}  // namespace

std::string CurlResponse::header(const std::string& name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? std::string() : found->second;
}

std::int64_t CurlResponse::date_sec() const {
  return curl_getdate(header("date").c_str(), nullptr);
}

void initialize_curl() {
  static const CURLcode kInitialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  CHECK(kInitialized == CURLE_OK);
}

core::Result<CurlResponse> send_blocking(CurlRequest request) {
  initialize_curl();
  CurlTransfer transfer(std::move(request));
  transfer.prepare();
  return transfer.finish(curl_easy_perform(transfer.handle()));
}

class CurlPool::Worker {
 public:
  explicit Worker(std::size_t max_running) : max_running_(max_running), multi_(curl_multi_init()) {
    CHECK(multi_ != nullptr);
    (void)curl_multi_setopt(multi_, CURLMOPT_MAXCONNECTS, static_cast<long>(max_running));
    thread_ = std::thread([this] { run(); });
  }
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  ~Worker() {
    is_stopping_ = true;
    (void)curl_multi_wakeup(multi_);
    thread_.join();
    curl_multi_cleanup(multi_);
  }

  void submit(CurlRequest request, Callback done) {
    {
      const std::lock_guard lock(mutex_);
      queued_.emplace_back(std::move(request), std::move(done));
    }
    (void)curl_multi_wakeup(multi_);
  }

 private:
  struct Job {
    Job(CurlRequest request, Callback callback)
        : transfer(std::move(request)), done(std::move(callback)) {}
    CurlTransfer transfer;
    Callback done;
  };

  void run() {
    while (!is_stopping_) {
      while (running_.size() < max_running_ && take_queued()) {
        CurlTransfer& transfer = running_.back().transfer;
        transfer.prepare();
        CHECK(curl_multi_add_handle(multi_, transfer.handle()) == CURLM_OK);
      }
      int count = 0;
      (void)curl_multi_perform(multi_, &count);
      // After a request has ended, a queued request can start at once.
      if (!finish_ended()) (void)curl_multi_poll(multi_, nullptr, 0, 1000, nullptr);
    }
    for (; !running_.empty() || take_queued(); running_.pop_front()) {
      const Job& job = running_.front();
      CurlResponse response;
      response.was_sent = job.transfer.handle() != nullptr;
      response.problem = response.brief_problem =
          "the request was cancelled because the client is shutting down";
      if (response.was_sent) (void)curl_multi_remove_handle(multi_, job.transfer.handle());
      job.done(std::move(response));
    }
  }

  bool take_queued() {
    const std::lock_guard lock(mutex_);
    if (queued_.empty()) return false;
    running_.splice(running_.end(), queued_, queued_.begin());
    return true;
  }

  bool finish_ended() {
    const std::size_t before = running_.size();
    int left = 0;
    while (const CURLMsg* message = curl_multi_info_read(multi_, &left)) {
      if (message->msg != CURLMSG_DONE) continue;
      const CURLcode code = message->data.result;
      CURL* easy = message->easy_handle;
      (void)curl_multi_remove_handle(multi_, easy);
      const auto job = std::ranges::find_if(
          running_, [easy](const Job& one) { return one.transfer.handle() == easy; });
      job->done(job->transfer.finish(code));
      running_.erase(job);
    }
    return running_.size() < before;
  }

  std::size_t max_running_;
  CURLM* multi_;
  std::atomic<bool> is_stopping_ = false;
  std::mutex mutex_;
  std::list<Job> queued_;   // Guarded by `mutex_`.
  std::list<Job> running_;  // Used only by `thread_`.
  std::thread thread_;
};

CurlPool::CurlPool(std::size_t max_concurrent) {
  initialize_curl();
  worker_ = std::make_unique<Worker>(max_concurrent);
}

CurlPool::~CurlPool() = default;

void CurlPool::send(CurlRequest request, Callback done) {
  worker_->submit(std::move(request), std::move(done));
}

std::optional<CurlOrigin> curl_origin(const std::string& url) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), &curl_url_cleanup);
  if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK) return {};
  const auto part = [&parsed](CURLUPart which) -> std::optional<std::string> {
    char* text = nullptr;
    if (curl_url_get(parsed.get(), which, &text, 0) != CURLUE_OK) return {};
    std::string value = core::lower_case(text);
    curl_free(text);
    return value;
  };
  CurlOrigin origin{part(CURLUPART_SCHEME).value_or(""), part(CURLUPART_HOST).value_or("")};
  if (part(CURLUPART_USER) || (origin.scheme != "http" && origin.scheme != "https")) return {};
  return origin;
}

}  // namespace adapters
