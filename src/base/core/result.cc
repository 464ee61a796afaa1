#include "base/core/result.h"

namespace core {

constexpr std::string_view kRemedySeparator = "; ";

// Every Result on the append path has at least this size.
static_assert(sizeof(Error) <= sizeof(std::string) + 16);

Error::Error() = default;
Error::Error(Errc errc, std::string text, Cause why)
    : code(errc), cause(why), context(std::move(text)) {}
Error::Error(const Error& other) = default;
Error::Error(Error&& other) noexcept = default;
Error& Error::operator=(const Error& other) = default;
Error& Error::operator=(Error&& other) noexcept = default;
Error::~Error() = default;

bool Error::operator==(const Error& other) const {
  return code == other.code && cause == other.cause && status == other.status &&
         context == other.context && details_ == other.details_;
}

std::string_view Error::address() const {
  return details_ ? std::string_view(details_->address) : std::string_view();
}

std::string Error::problem() const {
  const std::size_t size = remedy().size();
  return size == 0 ? context : context.substr(0, context.size() - size - kRemedySeparator.size());
}

std::string Error::remedy() const {
  // A caller may have replaced the context or appended to it.
  const bool is_intact =
      details_ && context.ends_with(std::string(kRemedySeparator) + details_->remedy);
  return is_intact ? details_->remedy : std::string();
}

std::unexpected<Error> fail(Errc code, std::string context, Cause cause) {
  return std::unexpected<Error>(Error(code, std::move(context), cause));
}

std::unexpected<Error> fail(Errc code, std::string problem, std::string remedy) {
  Error error(code, std::move(problem));
  if (!remedy.empty()) {
    error.context.append(kRemedySeparator).append(remedy);
    error.details_ = Error::Details{.address = {}, .remedy = std::move(remedy)};
  }
  return std::unexpected<Error>(std::move(error));
}

std::unexpected<Error> fail(const Error& error, std::string context) {
  std::unexpected<Error> reworded(error);
  reworded.error().context = std::move(context);
  return reworded;
}

std::unexpected<Error> redirect(std::string address) {
  Error error(Errc::elsewhere, "the node at " + address + " serves this request");
  error.details_ = Error::Details{.address = std::move(address), .remedy = {}};
  return std::unexpected<Error>(std::move(error));
}

const char* name_of(Errc code) {
  switch (code) {
    case Errc::unavailable: return "unavailable";
    case Errc::unknown: return "unknown";
    case Errc::not_found: return "not_found";
    case Errc::conflict: return "conflict";
    case Errc::fenced: return "fenced";
    case Errc::invalid: return "invalid";
    case Errc::corrupt: return "corrupt";
    case Errc::limit: return "limit";
    case Errc::full: return "full";
    case Errc::elsewhere: return "elsewhere";
  }
  return "unknown";
}

}  // namespace core
