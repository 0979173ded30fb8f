# For a tag such as v0.9.0, builds and tests what users install, and attaches it to the tag's release.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: debian:12
      # The test mounts file systems into a clean root.
      options: --init --privileged
    env:
      DEBIAN_FRONTEND: noninteractive
      LANG: C.UTF-8
    steps:
      - name: Install what the image lacks
        run: |
          apt-get update -qq
          # The packages bundle libraries of this image, which may lack the latest fixes.
          apt-get upgrade -y -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git make procps
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Compare the tag with version.txt
        run: |
          if [ "$GITHUB_REF_NAME" != "v$(cat version.txt)" ]; then
            echo "the tag is $GITHUB_REF_NAME, but version.txt says $(cat version.txt): correct one of them"
            exit 1
          fi
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: make test-dist STRICT=1
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: build/dist
          if-no-files-found: error

  # Only this job may write, and it runs no code of the project or of its dependencies.
  attach:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
      - run: |
          sha256sum --check --strict SHA256SUMS
          if gh release view "$GITHUB_REF_NAME" >/dev/null 2>&1; then
            gh release upload "$GITHUB_REF_NAME" ./* --clobber
          else
            gh release create "$GITHUB_REF_NAME" ./* --verify-tag --notes "CHANGELOG.md lists the changes."
          fi
