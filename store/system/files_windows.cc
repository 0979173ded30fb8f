// files.h for Windows. Paths are UTF-8, as in SQLite.
#include "store/system/files.h"

#ifdef _WIN32

#include <fcntl.h>
#include <io.h>
#include <windows.h>

#include <algorithm>
#include <filesystem>

#include "store/system/write_back.h"

namespace syncline::os {
namespace {

// Windows counts time in ticks of 100 ns, from the year 1601.
constexpr std::uint64_t tick_in_nanoseconds = 100;
constexpr std::uint64_t ticks_until_1970 = 116'444'736'000'000'000;

std::error_code last_error() { return {static_cast<int>(::GetLastError()), std::system_category()}; }
std::error_code error_of_call(BOOL succeeded) { return succeeded ? std::error_code() : last_error(); }

// Repeats a call for about a second while another program holds the file, as virus scanners and indexers do
// after a write. A file that waits for its removal, or that a rename would replace, gives
// ERROR_ACCESS_DENIED.
template <class Call>
std::error_code retry_while_held(const Call& call) {
  constexpr DWORD pause_ms_max = 512;
  for (DWORD pause_ms = 1;; pause_ms *= 2) {
    const std::error_code error = error_of_call(call());
    const bool may_be_held = error.value() == ERROR_SHARING_VIOLATION ||
                             error.value() == ERROR_LOCK_VIOLATION || error.value() == ERROR_ACCESS_DENIED;
    if (!may_be_held || pause_ms > pause_ms_max) return error;
    ::Sleep(pause_ms);
  }
}

// Returns an empty path, which names no file, if the bytes aren't UTF-8.
std::wstring wide(const std::string& path) {
  std::wstring result(path.size() + 1, L'\0');
  const int size = ::MultiByteToWideChar(CP_UTF8, MB_ERR_INVALID_CHARS, path.c_str(), -1, result.data(),
                                         static_cast<int>(result.size()));
  result.resize(static_cast<std::size_t>(std::max(size - 1, 0)));
  return result;
}

std::string narrow(const std::wstring& path) {
  std::string result(3 * path.size() + 1, '\0');
  const int size = ::WideCharToMultiByte(CP_UTF8, 0, path.c_str(), -1, result.data(),
                                         static_cast<int>(result.size()), nullptr, nullptr);
  result.resize(static_cast<std::size_t>(std::max(size - 1, 0)));
  return result;
}

HANDLE handle_of(int descriptor) {
  return descriptor < 0 ? INVALID_HANDLE_VALUE : reinterpret_cast<HANDLE>(::_get_osfhandle(descriptor));
}

// Others may read, write, rename and remove the file meanwhile, as on other systems.
OrError<int> open_descriptor(const std::string& path, DWORD access, DWORD creation, DWORD flags) {
  constexpr DWORD sharing = FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE;
  HANDLE handle = INVALID_HANDLE_VALUE;
  const std::error_code error = retry_while_held([&, name = wide(path)] {
    handle = ::CreateFileW(name.c_str(), access, sharing, nullptr, creation, flags, nullptr);
    return handle != INVALID_HANDLE_VALUE;
  });
  if (error) return tl::unexpected(error);
  const int descriptor = ::_open_osfhandle(reinterpret_cast<std::intptr_t>(handle), _O_NOINHERIT);
  if (descriptor >= 0) return descriptor;
  ::CloseHandle(handle);
  return tl::unexpected(std::make_error_code(std::errc::too_many_files_open));
}

// Opens a file or a folder only to ask about it.
OrError<int> open_to_ask(const std::string& path, Folder::Links links) {
  const DWORD link_flag = links == Folder::Links::keep ? FILE_FLAG_OPEN_REPARSE_POINT : 0;
  return open_descriptor(path, FILE_READ_ATTRIBUTES, OPEN_EXISTING, FILE_FLAG_BACKUP_SEMANTICS | link_flag);
}

// Returns the present path of an open file, or an empty one.
std::string path_of(int descriptor) {
  std::wstring path(::GetFinalPathNameByHandleW(handle_of(descriptor), nullptr, 0, 0) + 1, L'\0');
  const DWORD size =
      ::GetFinalPathNameByHandleW(handle_of(descriptor), path.data(), static_cast<DWORD>(path.size()), 0);
  path.resize(size < path.size() ? size : 0);
  return narrow(path);
}

std::string path_in(int folder, const std::string& name) {
  const std::string path = path_of(folder);
  return path.empty() ? path : path + (path.ends_with('\\') ? "" : "\\") + name;
}

std::chrono::nanoseconds since_1970(LARGE_INTEGER time) {
  const std::uint64_t ticks = static_cast<std::uint64_t>(time.QuadPart) - ticks_until_1970;
  return std::chrono::nanoseconds(static_cast<std::int64_t>(ticks * tick_in_nanoseconds));
}

// Leaves out the time of birth, because programs can set it.
std::optional<FileFacts> facts_from(int descriptor) {
  BY_HANDLE_FILE_INFORMATION file{};
  FILE_BASIC_INFO times{};
  if (!::GetFileInformationByHandle(handle_of(descriptor), &file) ||
      !::GetFileInformationByHandleEx(handle_of(descriptor), FileBasicInfo, &times, sizeof times))
    return std::nullopt;
  return FileFacts{.device = file.dwVolumeSerialNumber,
                   .inode = std::uint64_t{file.nFileIndexHigh} << 32 | file.nFileIndexLow,
                   .size = std::int64_t{file.nFileSizeHigh} << 32 | file.nFileSizeLow,
                   .is_regular = (file.dwFileAttributes & FILE_ATTRIBUTE_DIRECTORY) == 0,
                   .rights = (file.dwFileAttributes & FILE_ATTRIBUTE_READONLY) != 0 ? 0444U : 0666U,
                   .modified = since_1970(times.LastWriteTime),
                   .changed = since_1970(times.ChangeTime)};
}

std::optional<FileFacts> facts_at(const std::string& path, Folder::Links links) {
  const auto descriptor = open_to_ask(path, links);
  if (!descriptor) return std::nullopt;
  const auto facts = facts_from(*descriptor);
  ::_close(*descriptor);
  return facts;
}

// Returns how many bytes it has read, which is 0 at the end and on failure.
std::size_t read_some(int descriptor, std::int64_t offset, std::span<char> out) {
  OVERLAPPED place{};
  place.Offset = static_cast<DWORD>(offset);
  place.OffsetHigh = static_cast<DWORD>(offset >> 32);
  const auto wanted = static_cast<DWORD>(std::min<std::size_t>(out.size(), MAXDWORD));
  DWORD size = 0;
  return ::ReadFile(handle_of(descriptor), out.data(), wanted, &size, &place) ? size : 0;
}

}  // namespace

bool is_lack_of_space(std::error_code error) {
  return error.category() == std::system_category() &&
         (error.value() == ERROR_DISK_FULL || error.value() == ERROR_HANDLE_DISK_FULL ||
          is_over_quota(error.value()));
}

bool is_over_quota(int error) {
  constexpr int disk_quota_exceeded = 1'295;  // The headers of mingw-w64 lack its name.
  return error == disk_quota_exceeded;
}

// ---- File ----

// A new file inherits its rights from the folder.
OrError<File> File::open(const std::string& path, Use use, unsigned /*rights*/) {
  const DWORD access = use == Use::read ? GENERIC_READ : GENERIC_READ | GENERIC_WRITE;
  DWORD creation = OPEN_EXISTING;
  if (use == Use::create_new) creation = CREATE_NEW;
  if (use == Use::read_and_write_or_create) creation = OPEN_ALWAYS;
  const auto descriptor = open_descriptor(path, access, creation, FILE_ATTRIBUTE_NORMAL);
  if (!descriptor) return tl::unexpected(descriptor.error());
  return File(*descriptor);
}

// The file has a name until Windows closes it, which it also does for a killed process.
OrError<File> File::open_unnamed(const std::string& path, unsigned /*rights*/) {
  for (int number = 0;; ++number) {
    const auto descriptor =
        open_descriptor(path + ".new" + std::to_string(number), GENERIC_READ | GENERIC_WRITE, CREATE_NEW,
                        FILE_FLAG_DELETE_ON_CLOSE);
    if (descriptor) return File(*descriptor);
    if (descriptor.error().value() != ERROR_FILE_EXISTS) return tl::unexpected(descriptor.error());
  }
}

File::~File() {
  if (descriptor_ >= 0) ::_close(descriptor_);
}

std::string File::read_beginning(std::size_t size_max) const {
  std::string bytes(size_max, '\0');
  bytes.resize(read_some(descriptor_, 0, bytes));
  return bytes;
}

bool File::read_at(std::int64_t offset, std::span<char> out) const {
  while (!out.empty()) {
    const std::size_t size = read_some(descriptor_, offset, out);
    if (size == 0) return false;
    offset += static_cast<std::int64_t>(size);
    out = out.subspan(size);
  }
  return true;
}

std::error_code File::write_at(std::int64_t offset, std::string_view bytes) const {
  OVERLAPPED place{};
  place.Offset = static_cast<DWORD>(offset);
  place.OffsetHigh = static_cast<DWORD>(offset >> 32);
  DWORD size = 0;
  if (!::WriteFile(handle_of(descriptor_), bytes.data(), static_cast<DWORD>(bytes.size()), &size, &place))
    return last_error();
  return size == bytes.size() ? std::error_code() : std::make_error_code(std::errc::io_error);
}

std::error_code File::resize(std::int64_t size) const {
  FILE_END_OF_FILE_INFO end{};
  end.EndOfFile.QuadPart = size;
  return error_of_call(
      ::SetFileInformationByHandle(handle_of(descriptor_), FileEndOfFileInfo, &end, sizeof end));
}

std::error_code File::allocate(std::int64_t /*offset*/, std::int64_t /*size*/) const {
  return std::make_error_code(std::errc::not_supported);
}

std::error_code File::link_to(const std::string& /*path*/) const {
  return std::make_error_code(std::errc::not_supported);
}

std::error_code File::sync() const {
  // Windows documents no sync of a folder. Instead, rename_file() waits for the disk.
  if (const auto known = facts(); known && !known->is_regular) return {};
  return error_of_call(::FlushFileBuffers(handle_of(descriptor_)));
}

std::optional<FileFacts> File::facts() const { return facts_from(descriptor_); }

bool File::set_modified(std::uint64_t nanoseconds) const {
  const std::uint64_t ticks = ticks_until_1970 + nanoseconds / tick_in_nanoseconds;
  const FILETIME time{static_cast<DWORD>(ticks), static_cast<DWORD>(ticks >> 32)};
  return ::SetFileTime(handle_of(descriptor_), nullptr, nullptr, &time) != 0;
}

std::optional<std::uint64_t> File::file_system() const { return std::nullopt; }

// ---- Folder ----

Folder Folder::around(const std::string& path) {
  const std::string parent = narrow(std::filesystem::path(wide(path)).parent_path());
  const auto descriptor = open_to_ask(parent.empty() ? "." : parent, Links::follow);
  Folder folder;
  if (!descriptor) folder.error_ = descriptor.error();
  folder.folder_ = File(descriptor.value_or(-1));
  return folder;
}

OrError<std::vector<std::string>> Folder::names() const {
  if (error_) return tl::unexpected(error_);
  WIN32_FIND_DATAW entry{};
  const HANDLE search = ::FindFirstFileW(wide(path_in(folder_.descriptor_, "*")).c_str(), &entry);
  if (search == INVALID_HANDLE_VALUE) return tl::unexpected(last_error());
  std::vector<std::string> names;
  do {
    if (std::string name = narrow(entry.cFileName); name != "." && name != "..")
      names.push_back(std::move(name));
  } while (::FindNextFileW(search, &entry));
  const std::error_code error = last_error();
  ::FindClose(search);
  if (error.value() != ERROR_NO_MORE_FILES) return tl::unexpected(error);
  return names;
}

std::optional<FileFacts> Folder::facts_of(const std::string& name, Links links) const {
  return facts_at(path_in(folder_.descriptor_, name), links);
}

OrError<FileIdentity> Folder::identity_of(const std::string& /*name*/) const {
  return tl::unexpected(error_ ? error_ : std::make_error_code(std::errc::not_supported));
}

std::error_code Folder::create(const std::string& name, unsigned rights) const {
  const auto file = File::open(path_in(folder_.descriptor_, name), File::Use::create_new, rights);
  return file ? std::error_code() : file.error();
}

std::error_code Folder::rename(const std::string& from, const std::string& to) const {
  return rename_file(path_in(folder_.descriptor_, from), path_in(folder_.descriptor_, to));
}

std::error_code Folder::remove(const std::string& name) const {
  return remove_file(path_in(folder_.descriptor_, name));
}

// ---- paths ----

std::optional<std::uint64_t> free_bytes(const std::string& path) {
  const std::filesystem::path folder = std::filesystem::path(wide(absolute_path(path))).parent_path() / L"";
  ULARGE_INTEGER bytes{};
  if (!::GetDiskFreeSpaceExW(folder.c_str(), &bytes, nullptr, nullptr)) return std::nullopt;
  return bytes.QuadPart;
}

std::optional<std::uint64_t> free_inodes(const std::string&) { return std::nullopt; }

std::string name_in_folder(const std::string& path) {
  return narrow(std::filesystem::path(wide(path)).filename());
}

std::string absolute_path(const std::string& path) {
  std::error_code error;
  return narrow(std::filesystem::absolute(wide(path), error));
}

std::optional<std::string> real_path(const std::string& path) {
  const auto descriptor = open_to_ask(path, Folder::Links::follow);
  if (!descriptor) return std::nullopt;
  std::string real = path_of(*descriptor);
  ::_close(*descriptor);
  if (real.empty()) return std::nullopt;
  return real;
}

bool exists(const std::string& path) { return facts_of(path).has_value(); }

bool is_denied(const std::string& path) {
  const auto facts = facts_of(path);
  if (!facts || !facts->is_regular) return false;
  const auto file = File::open(path, File::Use::write);
  return !file && file.error() == std::errc::permission_denied;
}

std::optional<FileFacts> facts_of(const std::string& path) { return facts_at(path, Folder::Links::follow); }

std::error_code rename_file(const std::string& from, const std::string& to) {
  return retry_while_held([old_name = wide(from), new_name = wide(to)] {
    return ::MoveFileExW(old_name.c_str(), new_name.c_str(),
                         MOVEFILE_REPLACE_EXISTING | MOVEFILE_WRITE_THROUGH);
  });
}

std::error_code remove_file(const std::string& path) {
  return retry_while_held([name = wide(path)] { return ::DeleteFileW(name.c_str()); });
}

std::error_code make_folder(const std::string& path, bool is_private) {
  std::error_code error;
  std::filesystem::create_directories(wide(path), error);
  if (!error && is_private)
    std::filesystem::permissions(wide(path), std::filesystem::perms::owner_all, error);
  return error;
}

void remove_folder(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(wide(path), error);
}

void begin_write_back(const std::string& /*path*/) {}

std::string temporary_folder() {
  std::error_code error;
  const std::filesystem::path folder = std::filesystem::temp_directory_path(error);
  return error ? absolute_path(".") : narrow(folder);
}

}  // namespace syncline::os

#endif
