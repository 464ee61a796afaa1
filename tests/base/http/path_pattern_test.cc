#include "base/http/path_pattern.h"

#include <gtest/gtest.h>

namespace http {
namespace {

TEST(PathPatternTest, ParametersKeepTheirEncoding) {
  EXPECT_EQ(match_path("/a/{x}/{n:int}/{rest...}", "/a/b%2Fc/12/d/e", PathSyntax::exact),
            (PathParameters{"b%2Fc", "12", "d/e"}));
  EXPECT_EQ(match_path("/a/{rest...}", "/a/", PathSyntax::exact), PathParameters{});
}

TEST(PathPatternTest, AParameterIsOneWholeSegmentOfItsType) {
  for (const PathSyntax syntax : {PathSyntax::exact, PathSyntax::lenient}) {
    for (const char* path : {"", "/a", "/a/", "/a1", "/a/1/2", "/a%2F1", "/ab/1"}) {
      EXPECT_FALSE(match_path("/a/{x}", path, syntax)) << path;
    }
    for (const char* path : {"/a/x", "/a/-1", "/a/1x", "/a/18446744073709551616"}) {
      EXPECT_FALSE(match_path("/a/{n:int}", path, syntax)) << path;
    }
  }
}

TEST(PathPatternTest, OnlyLenientSyntaxAcceptsOtherSpellings) {
  for (const char* path : {"//v1//nodes", "/v1/nodes/", "/v1/%6Eodes", "/v1/%6eode%73"}) {
    EXPECT_TRUE(match_path("/v1/nodes", path, PathSyntax::lenient)) << path;
    EXPECT_FALSE(match_path("/v1/nodes", path, PathSyntax::exact)) << path;
  }
  EXPECT_TRUE(match_path("/a/{rest...}", "/a", PathSyntax::lenient));
  EXPECT_FALSE(match_path("/a/{rest...}", "/a", PathSyntax::exact));
}

}  // namespace
}  // namespace http
