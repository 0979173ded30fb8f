// The main() of a program that several tests share: see syncline_join_tests() in cmake/SynclineTests.cmake.
// It leaves out the cases whose files are in SYNCLINE_OTHER_SOURCES, each between two semicolons, and by its
// path from the root.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <string>
#include <string_view>

namespace {

// The compiler may have named the file by an absolute path, or by one from the folder of the build.
bool is_among_sources(const char* file, std::string_view sources) {
  const std::string path = "/" + std::filesystem::path(file).lexically_normal().generic_string() + ";";
  for (auto slash = path.find('/'); slash != std::string::npos; slash = path.find('/', slash + 1)) {
    if (sources.find(";" + path.substr(slash + 1)) != std::string_view::npos) return true;
  }
  return false;
}

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  const char* const variable = std::getenv("SYNCLINE_OTHER_SOURCES");
  const std::string_view others = variable != nullptr ? variable : "";
  std::string filter = GTEST_FLAG_GET(filter);
  if (filter.find('-') == std::string::npos) filter.push_back('-');
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int i = 0; i < all.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *all.GetTestSuite(i);
    for (int k = 0; k < suite.total_test_count(); ++k) {
      const testing::TestInfo& test = *suite.GetTestInfo(k);
      if (is_among_sources(test.file(), others))
        filter.append(":").append(suite.name()).append(".").append(test.name());
    }
  }
  GTEST_FLAG_SET(filter, filter);

  // GoogleTest prints its filter after it has chosen the cases. This one would fill the screen.
  class ShortFilter : public testing::EmptyTestEventListener {
    void OnTestProgramStart(const testing::UnitTest& /*all*/) override { GTEST_FLAG_SET(filter, "*"); }
  };
  testing::UnitTest::GetInstance()->listeners().Append(new ShortFilter);
  return RUN_ALL_TESTS();
}
