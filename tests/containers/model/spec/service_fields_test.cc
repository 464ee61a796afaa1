#include "containers/model/spec/service_fields.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "base/core/encoding/codec.h"
#include "containers/model/release/spec_changes.h"
#include "containers/model/spec/parts.h"
#include "containers/model/spec/spec_text.h"
#include "containers/model/state/format.h"

namespace container {
namespace {
namespace service_fields_test {

/// Changes a default value into another one.
template <class Value>
void change(Value& value) {
  if constexpr (std::is_same_v<Value, bool>) {
    value = !value;
  } else if constexpr (std::is_integral_v<Value> || std::is_enum_v<Value>) {
    value = static_cast<Value>(2);
  } else if constexpr (std::is_aggregate_v<Value>) {
    change(boost::pfr::get<0>(value));
  } else if constexpr (requires { value.resize(1); }) {
    value.resize(1);
  } else {
    value.emplace();
  }
}

/// One service for each stored position, with only that field changed. Does not use the rows.
std::vector<ServiceSpec> single_changes() {
  std::vector<ServiceSpec> services;
  ServiceSpec service;
  boost::pfr::for_each_field(service, [&](auto& value) {
    change(value);
    services.push_back(std::exchange(service, {}));
  });
  return services;
}

StackSpec stack_with(const ServiceSpec& service) {
  StackSpec spec;
  spec.services["a"] = service;
  return spec;
}

std::uint32_t level_with(const ServiceSpec& service) {
  DeployStack deploy;
  deploy.spec = stack_with(service);
  return format_of(deploy);
}

TEST(ServiceFieldsTest, NoFieldHasTwoRows) {
  const ServiceSpec service{};
  std::set<const void*> seen;
  zip_service_fields(service, service,
                     [&](const ServiceField& field, const auto& value, const auto&) {
                       EXPECT_TRUE(seen.insert(&value).second) << field.label;
                     });
}

// apply() depends on this, so nodes of different releases must agree on it.
TEST(ServiceFieldsTest, TheFieldsThatKeepContainersAreThoseOfEarlierReleases) {
  const auto services = single_changes();
  const std::set<std::size_t> kept{9,  10, 16, 29, 30, 31, 32, 34, 38,
                                   41, 44, 45, 46, 47, 48, 55, 57};
  for (std::size_t i = 0; i < services.size(); ++i) {
    EXPECT_EQ(makes_same_containers({}, services[i]), kept.contains(i)) << "field " << i;
  }
}

TEST(ServiceFieldsTest, EachAppendedFieldNeedsTheLevelThatAddedIt) {
  std::vector<std::uint32_t> expected(ServiceSpec::kFieldsAtFirst, 1);
  expected.insert(expected.end(), {2, 3, 6, 7, 7, 7, 7, 7, 7, 7, 7, 10, 10, 11, 11, 11});
  std::vector<std::uint32_t> levels;
  for (const ServiceSpec& service : single_changes()) levels.push_back(level_with(service));
  EXPECT_EQ(levels, expected);

  ServiceSpec service;
  boost::pfr::for_each_field(service.engine, [&](auto& value, std::size_t position) {
    change(value);
    const std::uint32_t appended = position == EngineOptions::kFieldsAtFirst ? 4U : 10U;
    EXPECT_EQ(level_with(std::exchange(service, {})),
              position < EngineOptions::kFieldsAtFirst ? 1U : appended);
  });
}

TEST(ServiceFieldsTest, EachChangeIsListedOnceAndShown) {
  const SecretBox secrets("key");
  for (const ServiceSpec& service : single_changes()) {
    const StackSpec spec = stack_with(service);
    const bool is_listed = service.name.empty() && service.replicas == 1 && !service.runs_once &&
                           !service.awaits_client && service.second_writer_of.empty();
    EXPECT_EQ(changed_settings(secrets, "s", stack_with({}), spec, "a").size(), is_listed ? 1U : 0U)
        << text_of(spec);
    const bool is_parsed = service.digest.empty() && service.image_id.empty() &&
                           service.sealed_environment.empty() && !service.runs_once &&
                           !service.awaits_client && service.image_revision == 0 &&
                           !service.reads_remotely && service.second_writer_of.empty();
    EXPECT_EQ(text_of(spec) != text_of(stack_with({})), is_parsed) << text_of(spec);
  }
  ServiceSpec two;
  two.is_global = two.is_job = true;
  EXPECT_EQ(changed_settings(secrets, "s", stack_with({}), stack_with(two), "a"),
            Words{"deploy.mode"});
}

/// Counts the fields of all structs in `Value`.
template <class Value>
std::size_t count_fields() {
  std::size_t count = 0;
  if constexpr (core::codec::IsMap<Value>::value) {
    count = count_fields<typename Value::mapped_type>();
  } else if constexpr (requires { typename Value::value_type; }) {
    count = count_fields<typename Value::value_type>();
  } else if constexpr (std::is_aggregate_v<Value>) {
    boost::pfr::for_each_field(
        Value(), [&count]<class Field>(const Field&) { count += 1 + count_fields<Field>(); });
  }
  return count;
}

TEST(ServiceFieldsTest, ANewFieldOfANestedStructIsNoticed) {
  EXPECT_EQ(count_fields<ServiceSpec>() - boost::pfr::tuple_size_v<ServiceSpec> -
                boost::pfr::tuple_size_v<EngineOptions>,
            77U)
      << "give the new field a level in format.cc and a text in spec_text.cc, then update this "
         "count";
}

}  // namespace service_fields_test
}  // namespace
}  // namespace container
