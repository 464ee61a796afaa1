#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/adapters/http/net_thread.h"
#include "base/adapters/http/parser.h"
#include "base/adapters/tls/channel.h"

namespace adapters {

/// One accepted connection on its network thread, and the exchange of the request it is busy with.
///
///   next_request ──> handler.handle ──> send_answer ──┐
///        └──────────────<── keep-alive ───────────────┘
///
/// System calls are made directly, without blocking; the poller only waits. So a request that
/// came whole and an answer that fits into the socket's buffer cost one call each and no copy.
class Connection final : public ports::HttpExchange,
                         public std::enable_shared_from_this<Connection>,
                         private Deadlines::Entry,
                         private IdleConnections::Entry {
 public:
  using Socket = boost::asio::basic_stream_socket<boost::asio::ip::tcp,
                                                  boost::asio::io_context::executor_type>;

  /// `turned_away`: there is no room for it, so it is told so, whatever it asks for.
  Connection(Socket socket, NetThread& thread, HttpListener& listener, HttpShared& shared,
             bool turned_away);
  ~Connection() override;

  /// Serves until either side ends it.
  static ports::Task<void> run(std::shared_ptr<Connection> self);

  /// Ends it as soon as it is between two requests.
  void end_soon();
  void cut();

  /// -1 after cut().
  int native_handle() const { return socket_.native_handle(); }

  ports::HttpRequest& request() override { return request_; }
  std::size_t thread() const override { return thread_.index; }
  void respond(ports::HttpResponse response) override;
  void begin(ports::HttpResponse head) override;
  ports::Task<bool> write(std::vector<core::Bytes> parts) override;
  ports::Task<std::string> read(core::Time timeout) override;
  void abort() override;
  ports::Task<ports::HttpWake> wait(core::Time timeout) override;
  void wake() override;
  ports::MemoryAccount memory() const override { return request_memory_.account(); }

 private:
  enum class Answer : std::uint8_t { none, whole, streamed, upgraded };
  enum class Io : std::uint8_t { done, again, gone };

  // TLS, where it is spoken (connection_tls.cc).
  bool speaks_tls() const { return listener_.certificate != nullptr && !is_local_; }
  ports::Task<bool> shake_hands();
  ports::Task<void> turn_plain_away();
  bool has_unread() const { return tls_ && tls_->has_unread(); }
  ssize_t take(char* into, std::size_t size);
  ssize_t peek();

  // Coming in (connection.cc).
  ports::HttpHandler& handler() const {
    return is_local_ ? *listener_.local_handler : listener_.handler;
  }
  ports::Task<void> serve();
  ports::Task<bool> next_request();
  ports::Task<bool> welcome_body();
  bool is_body_worth_sparing() const;
  void judge_head();
  void begin_idling();
  bool begin_request(std::string_view bytes);
  Io receive();
  void parse(std::string_view bytes);
  void open_account();
  void give_up_memory();
  bool over_budget();
  ports::Task<bool> await_memory();
  void charge(std::uint64_t bytes);
  void stop_leaving();
  unsigned read_failure(bool has_memory, std::string& reason);
  void set_read_deadline();

  // Going out (connection_write.cc).
  ports::Task<bool> send_answer();
  bool compose_answer();
  ports::Task<bool> send_all();
  void end_sending(Io io);
  void refuse(unsigned status, std::string_view reason);
  void compose_head(const ports::HttpResponse& response, bool streamed);
  Io send_some();
  std::string_view piece(std::size_t index) const;
  ports::Task<void> linger(core::Time at_most);

  // An upgraded connection (connection_upgrade.cc).
  void upgrade(const ports::HttpResponse& head);

  void reset_exchange();
  void watch_peer();
  void cancel_waits();
  void on_deadline() override;
  bool make_room() override;

  NetThread& thread_;
  HttpListener& listener_;
  const bool is_local_;  // The listener's handler for this machine answers it, without TLS.
  PolledSocket socket_;
  HttpShared& shared_;
  std::list<Connection*>::iterator place_;
  std::unique_ptr<TlsChannel> tls_;  // Null: the bytes go as they are.

  // What comes in.
  std::optional<RequestParser> parser_;
  ports::HttpRequest request_;
  std::string pending_;        // Received, not yet parsed: a part of a head, or what follows.
  std::size_t parsed_ = 0;     // Bytes of pending_ that are done with.
  std::uint64_t charged_ = 0;  // Our share of shared_.buffered.
  ports::MemoryHold request_memory_;
  Deadlines::Clock::time_point began_{};
  bool continued_ = false;  // 100 Continue was sent.

  // What goes out: head_, parts_, tail_, in that order.
  Answer answer_ = Answer::none;
  ports::HttpResponse response_;
  std::string head_;
  std::vector<core::Bytes> parts_;
  std::string_view tail_;       // Of a chunk; a literal.
  std::size_t piece_ = 0;       // The next one to send: 0 is head_...
  std::size_t piece_sent_ = 0;  // ...and how much of it was.
  std::uint64_t sent_ = 0;      // Of this answer.

  const bool turned_away_;
  bool leaving_ = false;                         // Counted in listener_.leaving.
  bool idle_ = true;                             // Between two requests.
  bool close_ = false;                           // After the present answer.
  bool broken_ = false;                          // Nothing more can or may be sent.
  core::Time linger_ = std::chrono::seconds(5);  // For how long, if it does.
  bool lingers_ = false;                         // The peer may still be sending what nobody wants.
  bool expired_ = false;                         // A deadline passed.
  bool to_head_ = false;                         // The request's method is HEAD.
  bool http_1_0_ = false;
  bool watching_ = false;  // For the peer's end while a handler waits.
  bool woken_ = false;
  bool waiting_ = false;
  std::optional<boost::asio::steady_timer> wake_timer_;
};

}  // namespace adapters
