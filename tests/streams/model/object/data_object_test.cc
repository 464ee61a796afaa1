#include "streams/model/object/data_object.h"

#include <gtest/gtest.h>

namespace stream {
namespace {

const DataObject kObject{
    .cluster = {1, 0xab}, .life = {core::NodeId{7}, core::Epoch{12}}, .id = core::ObjectId{0xcd}};

TEST(DataObjectTest, ItsNameSaysWhoseItIsAndWhichItIs) {
  const std::string name = "data/000000000000000100000000000000ab/7/12/00000000000000cd";
  EXPECT_EQ(name_of(kObject), name);
  EXPECT_EQ(data_object_of(kObject.cluster, name), kObject);
}

TEST(DataObjectTest, WhatIsNotTheOneWayToWriteANameIsNone) {
  const std::string prefix = "data/000000000000000100000000000000ab/";
  for (const char* rest :
       {"", "7/12", "7/12/cd", "7/12/00000000000000CD", "07/12/00000000000000cd",
        "7/12/00000000000000cd0", "7/12/00000000000000cd/", "4294967296/12/00000000000000cd"}) {
    EXPECT_EQ(data_object_of(kObject.cluster, prefix + rest), std::nullopt) << rest;
  }
  EXPECT_EQ(data_object_of({1, 0xac}, name_of(kObject)), std::nullopt) << "another cluster's";
}

}  // namespace
}  // namespace stream
