// SPDX-License-Identifier: Apache-2.0
// Runs a fuzz target once on every file of the given directories, in a fixed order. It stands in
// for libFuzzer in builds without clang, and generates no inputs.
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <vector>

extern "C" int LLVMFuzzerTestOneInput(const unsigned char* data, std::size_t size);

int main(int argc, char** argv) {
  std::vector<std::filesystem::path> inputs;
  for (int i = 1; i < argc; ++i) {
    for (const auto& entry : std::filesystem::directory_iterator(argv[i])) inputs.push_back(entry);
  }
  std::ranges::sort(inputs);
  for (const auto& path : inputs) {
    std::fprintf(stderr, "Running %s\n", path.c_str());
    std::ifstream file(path, std::ios::binary);
    if (!file) return 1;
    std::vector<unsigned char> bytes(std::istreambuf_iterator<char>(file), {});
    bytes.reserve(1);  // as in libFuzzer, an empty input is not a null pointer
    LLVMFuzzerTestOneInput(bytes.data(), bytes.size());
  }
  std::fprintf(stderr, "Done %zu inputs\n", inputs.size());
  return inputs.empty() ? 1 : 0;
}
