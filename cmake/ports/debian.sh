# Functions that fetch from Debian 12 with lists of their own, so that the machine's apt and dpkg stay as they are.
# shellcheck shell=sh

fail() {
  printf 'syncline: %s\n' "$@" >&2
  exit 1
}

# open_archive FOLDER KINDS ARCHITECTURE: prepares own_apt, with its state in FOLDER. KINDS are deb, deb-src or both.
# Reads the release and its updates from the mirrors that this machine uses. Other tools of apt take FOLDER/apt.conf.
open_archive() {
  command -v apt-get >/dev/null 2>&1 || fail 'apt-get is missing. This step needs Debian 12 or 13.'
  apt_state=$1
  rm -rf "$apt_state"
  mkdir -p "$apt_state/lists/partial" "$apt_state/parts" "$apt_state/archives/partial"
  : >"$apt_state/status"
  apt_mirrors=$(apt-get indextargets --format "\$(CODENAME) \$(REPO_URI)" 'Origin: Debian')
  # The mirrors of a later release have Debian 12 too. Those that apt names for Debian 12 come first.
  apt_mirrors=$(echo "$apt_mirrors" && echo "$apt_mirrors" | sed 's/^[a-z][a-z]*/bookworm/')
  for apt_suite in bookworm bookworm-updates bookworm-security; do
    apt_mirror=$(echo "$apt_mirrors" | sed -n "s/^$apt_suite //p" | head -n 1)
    if [ -n "$apt_mirror" ]; then
      for apt_kind in $2; do
        echo "$apt_kind [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $apt_mirror $apt_suite main"
      done
    elif [ $apt_suite = bookworm ]; then
      fail 'apt-get knows no mirror of Debian. Run "apt-get update", and then this again.'
    elif [ $apt_suite = bookworm-security ]; then
      printf 'syncline: %s\n' "warning: apt-get knows no mirror of $apt_suite, so the latest security fixes are missing." \
        'Add that suite to the sources of apt, and run "apt-get update".' >&2
    fi
  done >"$apt_state/sources.list"
  cat >"$apt_state/apt.conf" <<END
Dir::Etc { SourceList "$apt_state/sources.list"; SourceParts "$apt_state/parts"; };
Dir::State { Lists "$apt_state/lists"; status "$apt_state/status"; extended_states "$apt_state/extended_states"; };
Dir::Cache "$apt_state" { pkgcache "pkgcache.bin"; srcpkgcache ""; };
#clear APT::Architectures;
APT { Architecture "$3"; Architectures { "$3"; }; };
Debug::NoLocking "true";
END
  own_apt update --error-on=any
}

own_apt() { apt-get -qq -c "$apt_state/apt.conf" "$@"; }
