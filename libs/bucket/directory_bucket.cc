// SPDX-License-Identifier: Apache-2.0
#include "bucket/directory_bucket.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "io/file_system.h"

namespace gantry::bucket {
namespace {

class DirectoryBucket final : public Bucket {
 public:
  explicit DirectoryBucket(std::string path) : path_(std::move(path)) {}

  Result<void> put(const std::string& name, std::string_view bytes) override {
    if (!files_.exists(path_).value_or(false)) {
      GANTRY_TRY(io::create_directories_durably(files_, path_));
      // The directory will contain passwords. Ignore errors: some file systems have no permissions.
      std::error_code ignored;
      std::filesystem::permissions(path_, std::filesystem::perms::owner_all, ignored);
    }
    const std::string folder = io::parent_directory(path_of(name));
    if (!files_.exists(folder).value_or(false)) {
      GANTRY_TRY(io::create_directories_durably(files_, folder));
    }
    return io::write_file_atomically(files_, path_of(name), bytes);
  }

  Result<std::string> get(const std::string& name) override {
    return io::read_file(files_, path_of(name), INT32_MAX);
  }

  Result<std::string> get_range(const std::string& name, std::int64_t at,
                                std::int64_t bytes) override {
    const auto file = GANTRY_TRY(files_.open(path_of(name), io::OpenMode::kRead));
    std::string part(static_cast<std::size_t>(bytes), '\0');
    const auto got = GANTRY_TRY(file->read_at(at, part));
    if (got == part.size()) return part;
    return make_error(ErrorCode::kCorrupt,
                      fmt::format("{} is shorter than {} bytes", path_of(name), at + bytes));
  }

  Result<bool> has(const std::string& name) override { return files_.exists(path_of(name)); }

  Result<void> remove(const std::string& name) override {
    auto removed = files_.remove(path_of(name));
    if (!removed && removed.error().code == ErrorCode::kNotFound) return {};
    return removed;
  }

  Result<std::vector<Object>> list(const std::string& folder) override {
    std::vector<Object> objects;
    const auto exists = GANTRY_TRY(files_.exists(path_of(folder)));
    if (exists) GANTRY_TRY(add_files(folder, objects));
    std::ranges::sort(objects, {}, &Object::name);
    return objects;
  }

  Result<void> remove_folder(const std::string& folder) override {
    GANTRY_TRY(files_.remove_recursively(folder.empty() ? path_ : path_of(folder)));
    std::error_code not_empty;
    if (folder.empty()) std::filesystem::remove(io::parent_directory(path_), not_empty);
    return {};
  }

 private:
  std::string path_of(const std::string& name) const { return path_ + '/' + name; }

  Result<void> add_files(const std::string& folder, std::vector<Object>& objects) {
    const auto entries = GANTRY_TRY(files_.list(path_of(folder)));
    for (const io::DirectoryEntry& entry : entries) {
      if (entry.is_directory) {
        GANTRY_TRY(add_files(folder + entry.name + '/', objects));
      } else {
        objects.push_back({folder + entry.name, entry.size});
      }
    }
    return {};
  }

  io::FileSystem& files_ = io::posix_file_system();
  const std::string path_;
};

}  // namespace

std::unique_ptr<Bucket> open_directory_bucket(const std::string& path) {
  return std::make_unique<DirectoryBucket>(std::filesystem::absolute(path));
}

}  // namespace gantry::bucket
