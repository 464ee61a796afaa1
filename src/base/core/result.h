#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <utility>

#include "base/core/rare.h"

namespace core {

/// What a caller can do about a failure; not where it arose.
enum class Errc {
  unavailable,  // Nothing happened. Try again later.
  unknown,      // It may or may not have happened. Look before trying again.
  not_found,    // The thing named does not exist.
  conflict,     // It exists already, or is not as the caller assumed. Nothing happened.
  fenced,       // Somebody else owns this now. Stop.
  invalid,      // The request makes no sense as it is. Nothing happened.
  corrupt,      // Stored bytes make no sense. Never skip them; tell a human where they are.
  limit,        // A bound of ours was reached. Nothing happened.
  full,         // The disk or the store has no room. Nothing happened; it may pass.
  elsewhere,    // Another node does this; see redirect(). Nothing happened.
};

/// Refines an Errc for the few callers that treat one cause differently.
enum class Cause : std::uint8_t {
  unspecified,
  access_refused,       // Credentials, permissions or client settings are missing or wrong.
  bind_source_missing,  // The host path of a container's bind mount does not exist.
  ownership_refused,    // The storage does not allow a change of a file's owner.
};

/// Programs branch on the typed members and never on the wording of `context`. Only `code` and
/// `context` are sent to other nodes.
class Error {
 public:
  // These are not inline, because every function that handles a Result would contain a copy.
  Error();
  Error(Errc errc, std::string text, Cause why = Cause::unspecified);
  Error(const Error& other);
  Error(Error&& other) noexcept;
  Error& operator=(const Error& other);
  Error& operator=(Error&& other) noexcept;
  ~Error();
  bool operator==(const Error& other) const;

  /// The node to which redirect() points. Empty for other errors.
  std::string_view address() const;

  /// The two parts of a `context` that was built with a remedy. For other errors, problem() is the
  /// whole `context` and remedy() is empty.
  std::string problem() const;
  std::string remedy() const;

  Errc code = Errc::unavailable;
  Cause cause = Cause::unspecified;
  std::int16_t status = 0;  // An HTTP status, Kafka error code or errno, where documented.
  std::string context;      // One line for a human: the value, the place and the rule.

 private:
  friend std::unexpected<Error> fail(Errc code, std::string problem, std::string remedy);
  friend std::unexpected<Error> redirect(std::string address);

  struct Details {
    std::string address;
    std::string remedy;
    bool operator==(const Details&) const = default;
  };
  Rare<Details> details_;
};

/// A value, or the reason there is none.
template <class T>
using Result = std::expected<T, Error>;

std::unexpected<Error> fail(Errc code, std::string context, Cause cause = Cause::unspecified);

/// The context is "problem; remedy". Use it where a caller shows or replaces the remedy.
std::unexpected<Error> fail(Errc code, std::string problem, std::string remedy);

/// Rewords an error and keeps its typed members.
std::unexpected<Error> fail(const Error& error, std::string context);

/// An `elsewhere` error with the address of the node that serves the request.
std::unexpected<Error> redirect(std::string address);

const char* name_of(Errc code);

}  // namespace core

#define CLOUDULER_JOIN_(a, b) a##b
#define CLOUDULER_JOIN(a, b) CLOUDULER_JOIN_(a, b)
#define CLOUDULER_TRY_(slot, target, expression, leave)                       \
  auto slot = (expression);                                                   \
  if (!slot) leave ::std::unexpected<::core::Error>(std::move(slot).error()); \
  target = std::move(*slot)

/// `TRY(auto x, f());` binds the value of a Result or returns its error. A statement, not an
/// expression: the expression form crashes g++ 12 inside coroutines. CO_ is for coroutines.
#define TRY(target, ...) \
  CLOUDULER_TRY_(CLOUDULER_JOIN(try_slot_, __COUNTER__), target, (__VA_ARGS__), return )
#define CO_TRY(target, ...) \
  CLOUDULER_TRY_(CLOUDULER_JOIN(try_slot_, __COUNTER__), target, (__VA_ARGS__), co_return )

#define CLOUDULER_TRY_VOID_(slot, expression, leave) \
  if (auto slot = (expression); !slot)               \
  leave ::std::unexpected<::core::Error>(std::move(slot).error())

/// The same for a Result<void>.
#define TRY_VOID(...) \
  CLOUDULER_TRY_VOID_(CLOUDULER_JOIN(try_slot_, __COUNTER__), (__VA_ARGS__), return )
#define CO_TRY_VOID(...) \
  CLOUDULER_TRY_VOID_(CLOUDULER_JOIN(try_slot_, __COUNTER__), (__VA_ARGS__), co_return )
