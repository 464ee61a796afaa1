#include "containers/model/state/events.h"

#include <algorithm>
#include <utility>

namespace container {
namespace {

/// Drops several at once, so that a long history costs no more than a short one.
template <class Row>
void keep_newest(std::vector<Row>& rows, std::size_t kept) {
  if (rows.size() <= kept + kept / 4) return;
  rows.erase(rows.begin(), rows.end() - static_cast<std::ptrdiff_t>(kept));
}

/// The inverse of event_sentence(). Returns no fields if `text` does not match `sentence`.
Texts decode_sentence(std::string_view sentence, std::string_view text) {
  Texts fields;
  for (;;) {
    const std::string_view literal = sentence.substr(0, sentence.find('{'));
    if (!text.starts_with(literal)) return {};
    text.remove_prefix(literal.size());
    sentence.remove_prefix(literal.size());
    if (sentence.starts_with("{}")) return fields;
    if (sentence.empty()) return text.empty() ? fields : Texts();
    const std::string name(sentence.substr(1, sentence.find('}') - 1));
    sentence.remove_prefix(name.size() + 2);
    const char* delimiters = sentence.starts_with('.') ? "." : " ,";
    fields[name] = text.substr(0, text.find_first_of(delimiters));
    text.remove_prefix(fields[name].size());
  }
}

}  // namespace

std::string event_sentence(const EventType& type, const Words& values) {
  std::string text;
  std::string_view rest = type.sentence;
  for (const std::string& value : values) {
    text.append(rest.substr(0, rest.find('{'))).append(value);
    rest.remove_prefix(rest.find('}') + 1);
  }
  return text.append(rest);
}

Texts event_fields(const EventRow& event) {
  const EventType* type = find_event_type(event.what);
  if (type == nullptr) return {};
  const Texts fields = decode_sentence(type->sentence, event.text);
  return fields.empty() ? decode_sentence(type->earlier, event.text) : fields;
}

void add_event(State& state, core::WallMs at_ms, const EventType& type, const Words& values) {
  state.events.push_back(
      {next(state.applied), at_ms, std::string(type.name), event_sentence(type, values)});
  keep_newest(state.events, kKeptEvents);
}

void note_silence(State& state, FailoverRow row) {
  state.failovers.push_back(std::move(row));
  keep_newest(state.failovers, kKeptFailovers);
}

FailoverRow* open_failover(State& state, core::NodeId node) {
  const auto is_it = [node](const FailoverRow& row) { return row.node == node; };
  const auto newest = std::find_if(state.failovers.rbegin(), state.failovers.rend(), is_it);
  return newest == state.failovers.rend() || newest->back_ms != 0 ? nullptr : &*newest;
}

}  // namespace container
