# Functions that fetch from Debian 12 with lists of their own, so that the machine's apt and dpkg stay as they are.
# shellcheck shell=sh

fail() {
  printf 'syncline: %s\n' "$@" >&2
  exit 1
}

# open_archive FOLDER KIND ARCHITECTURE: prepares own_apt, with its state in FOLDER. KIND is deb or deb-src.
# Takes the packages of the release, because those of updates may be gone.
open_archive() {
  command -v apt-get >/dev/null 2>&1 || fail 'apt-get is missing. The builds for other platforms need Debian 12.'
  mirror=$(apt-get indextargets --format "\$(REPO_URI)" 'Codename: bookworm' 'Origin: Debian' | head -n 1)
  [ -n "$mirror" ] || fail 'apt-get knows no mirror of Debian 12. Run "apt-get update", and then this again.'
  apt_state=$1
  apt_architecture=$3
  rm -rf "$apt_state"
  mkdir -p "$apt_state/lists/partial" "$apt_state/parts" "$apt_state/archives/partial"
  : >"$apt_state/status"
  echo "$2 [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror bookworm main" >"$apt_state/sources.list"
  own_apt update
}

own_apt() {
  apt-get -qq -o "Dir::Etc::SourceList=$apt_state/sources.list" -o "Dir::Etc::SourceParts=$apt_state/parts" \
    -o "Dir::State::Lists=$apt_state/lists" -o "Dir::State::status=$apt_state/status" \
    -o "Dir::State::extended_states=$apt_state/extended_states" -o "Dir::Cache=$apt_state" \
    -o "APT::Architecture=$apt_architecture" -o "APT::Architectures=$apt_architecture" \
    -o Debug::NoLocking=true "$@"
}
