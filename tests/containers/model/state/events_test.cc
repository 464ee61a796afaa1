#include "containers/model/state/events.h"

#include <gtest/gtest.h>

namespace container {
namespace {

TEST(EventFieldsTest, EveryTypeReturnsTheFieldsThatWereRecorded) {
  for (const EventType& type : kEventTypes) {
    Words values;
    Texts expected;
    for (auto rest = type.sentence; rest.find('{') != std::string_view::npos;) {
      rest.remove_prefix(rest.find('{') + 1);
      const std::string name(rest.substr(0, rest.find('}')));
      values.push_back(name.empty() ? ", {free} text" : name + (name == "stack" ? "-1" : ".a-1"));
      if (!name.empty()) expected[name] = values.back();
    }
    State state;
    add_event(state, 0, type, values);
    EXPECT_EQ(event_fields(state.events.back()), expected) << state.events.back().text;
  }
}

TEST(EventFieldsTest, TheFailoverEventsOfEveryReleaseHaveFields) {
  const Texts both{{"instance", "shop.db.1"}, {"node", "b"}};
  for (const char* text : {"shop.db.1 runs on node b", "shop.db.1 was placed on node b"}) {
    EXPECT_EQ(event_fields({{}, 0, "instance-placed", text}), both);
  }
  for (const char* text : {"an operator moves shop.db.1 to node b",
                           "an operator requested a move of shop.db.1 to node b"}) {
    EXPECT_EQ(event_fields({{}, 0, "instance-moved", text}), both);
  }
  for (const char* text :
       {"node b has not answered for 31s: its work goes elsewhere",
        "node b has not responded for 31 s; its instances will move to other nodes"}) {
    EXPECT_EQ(event_fields({{}, 0, "node-unreachable", text}), (Texts{{"node", "b"}}));
  }
}

TEST(EventFieldsTest, AnUnknownNameOrWordingHasNoFields) {
  EXPECT_EQ(event_fields({{}, 0, "node-renamed", "node b was removed"}), Texts());
  for (const char* text : {"", "node ", "node b is gone", "node b was removed twice"}) {
    EXPECT_EQ(event_fields({{}, 0, "node-removed", text}), Texts()) << text;
  }
}

}  // namespace
}  // namespace container
