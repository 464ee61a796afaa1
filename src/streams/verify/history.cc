#include "streams/verify/history.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <utility>

#include "base/core/check.h"
#include "base/core/encoding/number.h"

namespace app::verify {
namespace {

constexpr std::array<std::pair<Verb, std::string_view>, 7> kVerbs{{
    {Verb::create, "create"},
    {Verb::append, "append"},
    {Verb::close, "close"},
    {Verb::trim, "trim"},
    {Verb::remove, "delete"},
    {Verb::read, "read"},
    {Verb::head, "head"},
}};

std::string_view name_of(Verb verb) {
  for (const auto& [known, name] : kVerbs) {
    if (known == verb) return name;
  }
  return "read";
}

std::optional<Verb> verb_of(std::string_view word) {
  for (const auto& [verb, name] : kVerbs) {
    if (name == word) return verb;
  }
  return std::nullopt;
}

template <class T>
bool take_number(std::string_view text, T& value) {
  const auto number = core::parse_number<T>(text);
  value = number.value_or(T{});
  return number.has_value();
}

std::string_view take_word(std::string_view& rest, char end = ' ') {
  const auto at = rest.find(end);
  const auto word = rest.substr(0, at);
  rest = at == std::string_view::npos ? std::string_view{} : rest.substr(at + 1);
  return word;
}

bool take_field(std::string_view word, Call& call) {
  const auto key = take_word(word, '=');
  if (key == "source") {
    call.source = word;
  } else if (key == "offset") {
    call.offset = word;
  } else if (key == "record") {
    return take_number(word, call.record);
  } else if (key == "producer") {
    call.producer = take_word(word, '/');
    return take_number(take_word(word, '/'), call.epoch) && take_number(word, call.sequence);
  } else {
    return false;
  }
  return !word.empty();
}

bool take_field(std::string_view word, Reply& reply) {
  if (word == "again") return reply.again = true;
  if (word == "closed") return reply.closed = true;
  if (word == "more") return reply.more = true;
  if (word == "damaged") return reply.damaged = true;
  const auto key = take_word(word, '=');
  if (key == "at") {
    reply.at = word;
    return !word.empty();
  }
  if (key != "records") return false;
  while (!word.empty()) {
    if (!take_number(take_word(word, ','), reply.records.emplace_back())) return false;
  }
  return true;
}

bool take_status(std::string_view word, unsigned& status) {
  if (word == "down") return (status = kDown) == kDown;
  if (word == "lost") return (status = kLost) == kLost;
  return take_number(word, status) && status >= 100 && status <= 599;
}

bool add_call(History& history, std::size_t number, std::string_view rest) {
  Call call;
  const auto verb = verb_of(take_word(rest));
  call.stream = take_word(rest);
  if (!verb || call.stream.empty() || number != history.size()) return false;
  call.verb = *verb;
  while (!rest.empty()) {
    if (!take_field(take_word(rest), call)) return false;
  }
  history.call(std::move(call));
  return true;
}

bool add_reply(History& history, std::size_t number, std::string_view rest) {
  Reply reply;
  if (number >= history.size() || history.reply_to(number)) return false;
  if (!take_status(take_word(rest), reply.status)) return false;
  while (!rest.empty()) {
    if (!take_field(take_word(rest), reply)) return false;
  }
  history.reply(number, std::move(reply));
  return true;
}

}  // namespace

std::size_t History::call(Call call) {
  calls_.push_back({std::move(call), std::nullopt});
  events_.push_back({calls_.size() - 1, false});
  return calls_.size() - 1;
}

void History::reply(std::size_t call, Reply reply) {
  CHECK(call < calls_.size() && !calls_[call].reply);
  calls_[call].reply = std::move(reply);
  events_.push_back({call, true});
}

std::string text_of(std::size_t number, const Call& call) {
  std::string text = fmt::format("call {} {} {}", number, name_of(call.verb), call.stream);
  if (!call.source.empty()) text += " source=" + call.source;
  if (!call.offset.empty()) text += " offset=" + call.offset;
  if (call.verb == Verb::append) text += fmt::format(" record={}", call.record);
  if (!call.producer.empty()) {
    text += fmt::format(" producer={}/{}/{}", call.producer, call.epoch, call.sequence);
  }
  return text;
}

std::string text_of(std::size_t number, const Reply& reply) {
  std::string text = fmt::format("reply {} ", number);
  text += reply.status == kDown   ? "down"
          : reply.status == kLost ? "lost"
                                  : std::to_string(reply.status);
  if (!reply.at.empty()) text += " at=" + reply.at;
  if (!reply.records.empty()) text += fmt::format(" records={}", fmt::join(reply.records, ","));
  if (reply.again) text += " again";
  if (reply.closed) text += " closed";
  if (reply.more) text += " more";
  if (reply.damaged) text += " damaged";
  return text;
}

core::Result<void> add_line(History& history, std::string_view line) {
  std::string_view rest = line;
  const auto kind = take_word(rest);
  std::size_t number = 0;
  const bool counted = take_number(take_word(rest), number);
  const bool good = counted && ((kind == "call" && add_call(history, number, rest)) ||
                                (kind == "reply" && add_reply(history, number, rest)));
  if (!good) {
    return core::fail(core::Errc::invalid, fmt::format("malformed history line: {}", line));
  }
  return {};
}

}  // namespace app::verify
