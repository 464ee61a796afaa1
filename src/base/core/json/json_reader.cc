#include "base/core/json/json_reader.h"

#include <fmt/format.h>

#include <cstdint>
#include <exception>
#include <iterator>
#include <map>
#include <string>
#include <vector>

namespace core {
namespace {

/// Builds a value from the parser's events. The library's own builder has no depth limit, and takes
/// quadratic time for the keys of an ordered object.
template <class Json>
class JsonBuilder {
 public:
  bool null() { return add(Json()); }
  bool boolean(bool value) { return add(Json(value)); }
  bool number_integer(std::int64_t value) { return add(Json(value)); }
  bool number_unsigned(std::uint64_t value) { return add(Json(value)); }
  bool number_float(double value, const std::string&) { return add(Json(value)); }
  bool string(const std::string& value) { return add(Json(value)); }
  bool binary(const typename Json::binary_t&) { return false; }  // JSON text has no such values.
  bool start_array(std::size_t) { return open(); }
  bool start_object(std::size_t) { return open(); }

  bool key(const std::string& name) {
    Level& level = levels_.back();
    const auto [entry, is_new] = level.positions.try_emplace(name, level.members.size());
    if (is_new) level.members.emplace_back(name, Json());
    level.current = entry->second;
    return true;
  }

  bool end_array() { return close(Json(std::move(levels_.back().items))); }

  bool end_object() {
    auto& members = levels_.back().members;
    return close(Json(typename Json::object_t(std::make_move_iterator(members.begin()),
                                              std::make_move_iterator(members.end()))));
  }

  bool parse_error(std::size_t position, const std::string&, const std::exception&) {
    error_ = fmt::format("malformed JSON at byte {}", position);
    return false;
  }

  Json& root() { return root_; }
  const std::string& error() const { return error_; }

 private:
  /// An array or object whose end has not been read yet.
  struct Level {
    typename Json::array_t items;
    std::vector<std::pair<std::string, Json>> members;
    std::map<std::string, std::size_t> positions;  // Indexes into `members`.
    std::size_t current = 0;                       // The member whose value comes next.
  };

  bool open() {
    if (levels_.size() == kMaxJsonDepth) {
      error_ = fmt::format("JSON is nested more than {} levels deep", kMaxJsonDepth);
      return false;
    }
    levels_.emplace_back();
    return true;
  }

  bool close(Json value) {
    levels_.pop_back();
    return add(std::move(value));
  }

  bool add(Json value) {
    if (levels_.empty()) {
      root_ = std::move(value);
    } else if (Level& level = levels_.back(); level.members.empty()) {
      level.items.push_back(std::move(value));
    } else {
      level.members[level.current].second = std::move(value);
    }
    return true;
  }

  std::vector<Level> levels_;
  Json root_;
  std::string error_;
};

}  // namespace

template <class Json>
Result<Json> read_json(std::string_view text, std::size_t max_bytes) {
  if (text.size() > max_bytes) {
    return fail(Errc::invalid, fmt::format("{} bytes of JSON exceed the limit of {} bytes",
                                           text.size(), max_bytes));
  }
  JsonBuilder<Json> builder;
  if (!Json::sax_parse(text, &builder)) return fail(Errc::invalid, builder.error());
  return std::move(builder.root());
}

template Result<nlohmann::json> read_json(std::string_view, std::size_t);
template Result<nlohmann::ordered_json> read_json(std::string_view, std::size_t);

Result<nlohmann::ordered_json> read_json_body(std::string_view body, std::size_t max_bytes) {
  auto json = read_json<nlohmann::ordered_json>(body, max_bytes);
  if (json && json->is_object()) return json;
  const std::string reason = json ? "" : ": " + json.error().context;
  return fail(Errc::invalid, "the body must be a JSON object" + reason);
}

}  // namespace core
